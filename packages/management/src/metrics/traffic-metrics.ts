import { byLabel, type MetricDefinition, single } from "./definition.js";

/** What the node sends, receives and drops, and how busy its process is. */
export const TRAFFIC_METRICS: readonly MetricDefinition[] = [
  {
    name: "rollcall_connections",
    type: "gauge",
    help: "Open connections to other nodes.",
    read: ({ explanation }) => single(explanation.associations.open),
  },
  {
    name: "rollcall_sent_frames_total",
    type: "counter",
    help: "Frames sent to other nodes.",
    read: ({ explanation }) => single(explanation.associations.sentFrames),
  },
  {
    name: "rollcall_sent_bytes_total",
    type: "counter",
    help: "Bytes in the frames sent to other nodes.",
    read: ({ explanation }) => single(explanation.associations.sentBytes),
  },
  {
    name: "rollcall_received_frames_total",
    type: "counter",
    help: "Frames received from other nodes.",
    read: ({ explanation }) => single(explanation.associations.receivedFrames),
  },
  {
    name: "rollcall_received_bytes_total",
    type: "counter",
    help: "Bytes in the frames received from other nodes.",
    read: ({ explanation }) => single(explanation.associations.receivedBytes),
  },
  {
    name: "rollcall_dropped_total",
    type: "counter",
    help: "What this node dropped because it was invalid, a limit was reached, or its receiver had gone.",
    labels: ["kind"],
    read: ({ explanation: { actors, associations, dropped } }) =>
      byLabel("kind", [
        ["connections", associations.refusedConnections],
        ["dead_letters", actors?.deadLetters ?? 0],
        ["duplicate_node_ids", dropped.duplicateNodeIds],
        ["frames", associations.droppedFrames],
        ["log_lines", dropped.logLines],
        ["tombstones", dropped.forgottenTombstones],
        ["undecodable_frames", dropped.undecodableFrames],
        ["undecodable_messages", actors?.undecodable ?? 0],
        ["undelivered_frames", associations.undeliveredFrames ?? 0],
      ]),
  },
  {
    name: "rollcall_event_loop_delay_seconds",
    type: "summary",
    help: "How late timers ran since the last scrape. Absent if the registry has nodejs_eventloop_lag_seconds.",
    labels: ["quantile"],
    read: ({ eventLoop }) => {
      if (eventLoop === undefined) return [];
      const { count, quantiles, sum } = eventLoop;
      return [
        ...byLabel("quantile", Object.entries(quantiles)),
        { value: sum, suffix: "_sum" },
        { value: count, suffix: "_count" },
      ];
    },
  },
];

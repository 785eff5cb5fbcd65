# Nodes that are all alike. For nodes with a name and a disk of their own see statefulset.yaml.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders
spec:
  replicas: 3
  selector:
    matchLabels:
      app: orders
  strategy:
    rollingUpdate:
      # A node that has taken over before another leaves: the cluster is never smaller than it should be.
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app: orders
    spec:
      serviceAccountName: orders
      # The same as graceMs of gracefulShutdown in the program.
      terminationGracePeriodSeconds: 30
      # With the container's securityContext, this meets the Pod Security Standard "restricted".
      securityContext:
        runAsNonRoot: true
        # The user "node" of the official images of Node.js.
        runAsUser: 1000
        runAsGroup: 1000
        # Lets that user read mounted secrets, and write to disks.
        fsGroup: 1000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: orders
          image: registry.example/orders:1.0.0
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          env:
            # settings.node.host: where the others reach this node.
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            # settings.node.version: Kubernetes changes this label with each change of the template.
            - name: RELEASE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['pod-template-hash']
            # settings.secret: what keeps others out.
            - name: ROLLCALL_SECRET
              valueFrom:
                secretKeyRef:
                  name: orders
                  key: secret
            # What clients of the management have to send, such as Prometheus and the command rollcall. Probes need no token.
            - name: ROLLCALL_TOKEN
              valueFrom:
                secretKeyRef:
                  name: orders
                  key: token
            - name: ROLLCALL_READ_TOKEN
              valueFrom:
                secretKeyRef:
                  name: orders
                  key: read-token
                  optional: true
          ports:
            - name: cluster
              containerPort: 7337
            - name: http
              containerPort: 8080
            - name: management
              containerPort: 7733
          # Whether clients may be sent here: the node is up, and what the program adds.
          readinessProbe:
            httpGet:
              path: /ready
              port: management
            periodSeconds: 2
          # Whether only a new process can help. This depends on no other node.
          livenessProbe:
            httpGet:
              path: /live
              port: management
            periodSeconds: 10
            failureThreshold: 6

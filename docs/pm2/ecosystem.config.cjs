// A node for each worker of PM2: pm2 start ecosystem.config.cjs, and pm2 reload orders
module.exports = {
  apps: [
    {
      name: "orders",
      script: "main.js",
      exec_mode: "cluster",
      instances: 3,
      // A worker has started when it calls process.send("ready"), or after this time.
      wait_ready: true,
      listen_timeout: 15_000,
      // The same as graceMs of gracefulShutdown in the program.
      kill_timeout: 30_000,
    },
  ],
};

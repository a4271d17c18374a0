import { cpSync, existsSync, readdirSync } from 'node:fs'
import { basename, join } from 'node:path'

const ofServer = ['agent.log', 'data/worker/containerd.log']

/** Copies a lab's logs to the folder that `scripts/test` keeps after a failure. */
export function keepLogs(lab: string): void {
  const target = process.env.SKEIN_TEST_LOGS
  if (target === undefined || !existsSync(lab)) return
  const files = readdirSync(lab).flatMap((name) =>
    name.endsWith('.log') ? name : ofServer.map((log) => join(name, log)),
  )
  for (const file of files.filter((file) => existsSync(join(lab, file))))
    cpSync(join(lab, file), join(target, basename(lab), file))
}

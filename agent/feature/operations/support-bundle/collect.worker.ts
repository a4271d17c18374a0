import { getPriority, setPriority } from 'node:os'
import { type Collection, collectReport } from './collect.ts'
import { encodeReport } from './report.ts'

declare const self: Worker

// This thread inherits the agent's raised priority, which it must not use against pods.
if (getPriority() < 0) setPriority(0)

self.onmessage = async ({ data: { id, args } }: MessageEvent<{ id: number; args: [Collection] }>) => {
  try {
    self.postMessage({ id, result: encodeReport(await collectReport(args[0])) })
  } catch (error) {
    self.postMessage({ id, error: (error as Error).message })
  }
}

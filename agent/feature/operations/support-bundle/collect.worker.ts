import { getPriority, setPriority } from 'node:os'
import { type Collection, collectCluster, collectReport } from './collect.ts'
import { encodeReport } from './report.ts'

declare const self: Worker

// This thread inherits the agent's raised priority, which it must not use against pods.
if (getPriority() < 0) setPriority(0)

self.onmessage = async ({
  data: { id, args },
}: MessageEvent<{ id: number; args: [Collection, isCluster: boolean] }>) => {
  const [collection, isCluster] = args
  try {
    self.postMessage({ id, result: encodeReport(await (isCluster ? collectCluster : collectReport)(collection)) })
  } catch (error) {
    self.postMessage({ id, error: (error as Error).message })
  }
}

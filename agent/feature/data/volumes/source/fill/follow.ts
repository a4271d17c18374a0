import { ignoreNotFound } from '../../../../../../api/object/api-error.ts'
import { replicatedVolumes, volumeDriver } from '../../../../../../api/object/volume-kind.ts'
import { persistentvolumes } from '../../../../../../api/schema/generated/resources.ts'
import type { SourceContext } from './context.ts'
import type { FillProgress, ReportProgress } from './fills.ts'

/** The holder also reports errors that pass, such as a mirror that is still connecting. */
const patienceMs = 30_000

/** The progress of a volume that this node fills, until it has its data and its PV. Throws when an attempt fails. */
export async function* followFill(
  { client, fills, nodeName }: SourceContext,
  volume: string,
  signal: AbortSignal,
): AsyncGenerator<FillProgress> {
  let current: FillProgress = { step: 'preparing the volume' }
  let failure: Error | undefined
  let healthyAtMs = performance.now()
  const progress: ReportProgress = (step, doneBytes, totalBytes) => {
    current = { step, doneBytes, totalBytes }
    healthyAtMs = performance.now()
  }
  const follower = { volume, progress, failed: (error: Error) => (failure ??= error) }
  fills.followers.add(follower)
  try {
    // The first read is linearizable, so that it sees the caller's write.
    for (let options = {}; ; options = { resourceVersion: '0' }) {
      const stored = await client.resource(replicatedVolumes).get(volume, options).catch(ignoreNotFound)
      const bound = await client.resource(persistentvolumes).get(volume, options).catch(ignoreNotFound)
      if (failure) throw failure
      if (!stored || stored.status.trashedAt) throw new Error('this was cancelled: see kubectl describe pvc')
      if (stored.status.populated && bound?.spec?.csi?.driver === volumeDriver) return
      if (performance.now() - healthyAtMs > patienceMs) {
        const error = (await fills.holder?.reports.ask(nodeName, volume))?.[0]?.error
        if (error) throw new Error(`${error} (the node keeps trying)`)
        healthyAtMs = performance.now()
      }
      yield current
      await Bun.sleep(250)
      signal.throwIfAborted()
    }
  } finally {
    fills.followers.delete(follower)
  }
}

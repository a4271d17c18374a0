import type { MeshView } from '../../protocol.ts'
import { pause } from '../live.ts'
import type { Refusal } from './request.ts'
import { useShared } from './shared.ts'
import { followLines } from './streams.ts'

export function useMesh(): { view?: MeshView; error?: Refusal } {
  return useShared('mesh', {}, async (live, signal) => {
    while (!signal.aborted) {
      await followLines({ kind: 'mesh' }, signal, (line) => live.set({ view: JSON.parse(line) })).catch(
        (error: Refusal) => error.code !== 0 && live.set({ error }),
      )
      await pause(1000)
    }
  })
}

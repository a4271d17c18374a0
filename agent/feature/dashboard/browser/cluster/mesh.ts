import type { MeshView } from '../../model/protocol.ts'
import { pause } from '../state/live.ts'
import type { RequestError } from './request.ts'
import { useShared } from './shared.ts'
import { followLines } from './streams.ts'

export function useMesh(): { view?: MeshView; error?: RequestError } {
  return useShared('mesh', {}, async (live, signal) => {
    while (!signal.aborted) {
      await followLines({ kind: 'mesh' }, signal, (line) => live.set({ view: JSON.parse(line) })).catch(
        (error: RequestError) => error.code !== 0 && live.set({ error }),
      )
      await pause(1000)
    }
  })
}

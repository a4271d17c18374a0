import type { MeshView } from '../../model/protocol.ts'
import { type Live, pause } from '../state/live.ts'
import type { RequestError } from './request.ts'
import { useShared } from './shared.ts'
import { followLines } from './streams.ts'

interface MeshState {
  view?: MeshView
  error?: RequestError
}

/** Resolves when the tab is next shown or hidden, or when the signal is aborted. */
function visibilityChange(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      document.removeEventListener('visibilitychange', done)
      signal.removeEventListener('abort', done)
      resolve()
    }
    document.addEventListener('visibilitychange', done)
    signal.addEventListener('abort', done)
  })
}

/** Following the mesh keeps a link to every node open, so a hidden tab does not follow it. */
export function useMesh(): MeshState {
  return useShared<MeshState>('mesh', {}, async (live, signal) => {
    while (!signal.aborted) {
      const changed = visibilityChange(signal)
      const shown = new AbortController()
      if (!document.hidden) void follow(live, shown.signal)
      await changed
      shown.abort()
    }
  })
}

async function follow(live: Live<MeshState>, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await followLines({ kind: 'mesh' }, signal, (line) => live.set({ view: JSON.parse(line) })).catch(
      (error: RequestError) => error.code !== 0 && live.set({ error }),
    )
    await pause(1000)
  }
}

import { expect, test } from 'bun:test'
import { type ContainerState, newPodWorkerState } from '../model/state.ts'
import { wasStopped } from './container-stopper.ts'
import { runHook } from './lifecycle-hook.ts'

test('a hook by HTTP has done its work whatever the answer, and fails when there is none', async () => {
  const asked: string[] = []
  const server = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    fetch(request) {
      asked.push(new URL(request.url).pathname)
      return new Response('no', { status: Number(asked.at(-1)!.slice(1)) })
    },
  })
  const port = server.port!
  const place = { containerId: 'c', podIP: '127.0.0.1', timeoutMs: 60_000 }
  const run = (path: string) => runHook({} as never, {}, { name: 'c' }, { httpGet: { path, port } }, place)
  await run('/404')
  await run('/503')
  expect(asked).toEqual(['/404', '/503'])
  await server.stop(true)
  await expect(run('/200')).rejects.toThrow()
})

test('a container that had exited before its failed hook stopped it was not interrupted', () => {
  const memory = newPodWorkerState()
  memory.stops.set('c', { beganAtMs: 1000, hook: Promise.resolve() })
  const exited = (id: string, finishedAtMs: number) => wasStopped(memory, { id, finishedAtMs } as ContainerState)
  expect([exited('c', 999), exited('c', 1001), exited('other', 1001)]).toEqual([false, true, false])
})

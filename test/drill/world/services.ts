/** The images, and the recorder of the CronJob's writes, on the host outside the cluster. */
import type { OutsideHost } from '../../outside/outside-host.ts'
import { registryPort } from '../../outside/registry.ts'

export const ports = { registry: registryPort, recorder: 5001, alerts: 5002, s3: 8333 }
export const image = 'registry.test/busybox:1'
/** Another name of that image, which a node can get only from the registry. */
export const newImage = (name: string): string => `registry.test/new/${name}:1`

export async function serveRecorder(outside: OutsideHost): Promise<void> {
  const fetch = `(request) => (console.log(Date.now() + ' ' + request.url.split('?')[1]), new Response())`
  await outside.serve(ports.recorder, [
    process.execPath,
    '-e',
    `Bun.serve({ port: ${ports.recorder}, fetch: ${fetch} })`,
  ])
}

/** The queries of all requests to the recorder. */
export async function recorded(outside: OutsideHost): Promise<{ atMs: number; query: string }[]> {
  const log = await Bun.file(outside.path(`${ports.recorder}.log`)).text()
  return [...log.matchAll(/^(\d+) (.*)\n/gm)].map(([, time, query]) => ({ atMs: Number(time), query: query! }))
}

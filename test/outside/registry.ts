/** An image registry on the host outside the cluster, which servers know as `registry.test`. */
import { makeImages } from '../fixtures/images/make.ts'
import { TestRegistry, unpackRegistry } from '../fixtures/registry/registry.ts'
import type { OutsideHost } from './outside-host.ts'

export const registryPort = 5000

/** A server's registries.yaml. Every image below `new/` is another name of busybox. */
export function registriesFile({ address }: OutsideHost): string {
  const mirror = { endpoint: [`http://${address}:${registryPort}`], rewrite: { '^new/.*': 'busybox' } }
  return JSON.stringify({ mirrors: { 'registry.test': mirror } })
}

/**
 * @param images names for `makeImages`
 * @param scheme `https` serves port 443, and needs `outside.certify`
 */
export async function serveRegistry(
  outside: OutsideHost,
  images: readonly string[] = ['busybox'],
  scheme: 'http' | 'https' = 'http',
): Promise<void> {
  const listener = Bun.listen({ hostname: '127.0.0.1', port: 0, socket: { data() {} } })
  const [{ port }, rootdirectory] = [listener, outside.path('images')]
  listener.stop(true)
  const filler = await TestRegistry.start(port, { storage: rootdirectory })
  try {
    for (const archive of makeImages(images)) await filler.push(archive)
  } finally {
    await filler.remove()
  }
  const tls = scheme === 'https' ? { certificate: outside.path('tls.crt'), key: outside.path('tls.key') } : undefined
  const servedPort = tls ? 443 : registryPort
  const settings = { version: 0.1, storage: { filesystem: { rootdirectory } }, http: { addr: `:${servedPort}`, tls } }
  const file = outside.write('registry.yml', JSON.stringify(settings))
  await outside.serve(servedPort, [unpackRegistry(outside.path('registry')), 'serve', file])
}

import { writePrivateFile } from '../../../../../mesh/identity/private-file.ts'
import { apiAddressOf } from '../protocol/api-address.ts'
import { extensionName } from '../protocol/messages.ts'
import type { Listeners } from './listeners.ts'
import type { NamedCluster } from './profile.ts'

const firstPort = 6481

/**
 * Serves each API of a profile on loopback, and writes a kubeconfig that overrides their addresses when it precedes the
 * profile in KUBECONFIG. That file has no keys, so it may stay behind.
 */
export async function serveApiOnLoopback(listeners: Listeners, apis: NamedCluster[], file: string): Promise<void> {
  const clusters: object[] = []
  for (const [index, { name, cluster }] of apis.entries()) {
    const request = { type: 'tcp', ...apiAddressOf(cluster.server)! } as const
    const port = await listeners.listenFor(request, firstPort + index).catch(() => listeners.listenFor(request, 0))
    const extensions = [{ name: extensionName, extension: { server: cluster.server } }]
    const server = `https://127.0.0.1:${port}`
    clusters.push({ name, cluster: { ...cluster, server, 'tls-server-name': request.address, extensions } })
  }
  await writePrivateFile(file, JSON.stringify({ apiVersion: 'v1', kind: 'Config', clusters }))
}

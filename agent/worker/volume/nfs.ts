import { lookup } from 'node:dns/promises'
import { existsSync, mkdirSync } from 'node:fs'
import { isIPv6 } from 'node:net'
import { join } from 'node:path'
import type { NFSVolumeSource } from '../../../api/schema/generated/types/core-v1.ts'
import { KeyedMutex } from '../../../mesh/concurrency/keyed-mutex.ts'
import { isMounted, runHostCommand } from './filesystem/mount-point.ts'

const timeoutMs = 60_000
const turns = new KeyedMutex()

/** The same location as the kubelet's, where backup tools look. */
export const nfsFolder = (kubelet: string, uid: string): string =>
  join(kubelet, 'pods', uid, 'volumes/kubernetes.io~nfs')

/**
 * Mounts an NFS share unless it is mounted. Uses the host's mount.nfs if there is one, else the kernel directly.
 * @param prefix precedes the command `mount`
 */
export function mountNfs(
  source: NFSVolumeSource,
  options: readonly string[],
  target: string,
  prefix: string[] = [],
): Promise<void> {
  return turns.run(target, () => mountShare(source, options, target, prefix))
}

async function mountShare(
  { server, path }: NFSVolumeSource,
  options: readonly string[],
  target: string,
  prefix: string[],
): Promise<void> {
  if (isMounted(target)) return
  const host = server.replace(/^\[(.*)\]$/, '$1')
  if (!isIPv6(host) && !/^\w[\w.-]*$/.test(host))
    throw new Error(`${JSON.stringify(server)} is not a valid server name or address`)
  mkdirSync(target, { recursive: true, mode: 0o750 })
  const share = `${isIPv6(host) ? `[${host}]` : host}:${path}`
  const mount = (...own: string[]) =>
    runHostCommand([...prefix, 'mount', '-t', 'nfs', '-o', [...own, ...options].join(), share, target], timeoutMs)
  // The pod tries again, and says why meanwhile.
  if (existsSync('/sbin/mount.nfs')) return mount('retry=0')
  const address = `addr=${(await lookup(host, { order: 'ipv4first' })).address}`
  const versions = /(^|,)(nfs)?vers=/.test(options.join()) ? [[]] : [['vers=4.2'], ['vers=4.1'], ['vers=4.0']]
  let reason = ''
  for (const version of versions) {
    try {
      return await mount(address, ...version)
    } catch (error) {
      reason = (error as Error).message
      if (!/not supported/i.test(reason)) break
    }
  }
  const needsHelper = !/vers=4/.test(options.join()) || /sec=krb5/.test(options.join())
  const advice = needsHelper ? ' (for NFS 3 or Kerberos, install nfs-common or nfs-utils on this node)' : ''
  throw new Error(`${share} is not mounted${advice}: ${reason}`)
}

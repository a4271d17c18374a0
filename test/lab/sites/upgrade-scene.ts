/** Real nodes that trust a key, and releases that are derived from one build. */

import '../needs-root.ts'
import { randomBytes } from 'node:crypto'
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { type Overview, upgradeStatusCall } from '../../../agent/feature/operations/upgrade/model/rpc.ts'
import type { UpgradePhase } from '../../../agent/feature/operations/upgrade/shared/kind.ts'
import { measureExecutable } from '../../../agent/feature/operations/upgrade/switch/executables.ts'
import { askAdmin } from '../../../agent/framework/admin-socket/client.ts'
import { dataDirectoryAt } from '../../../agent/framework/data-directory.ts'
import { release } from '../../../agent/framework/release.ts'
import { findAppended } from '../../../agent/payload/appended.ts'
import { createSigningKey, signRelease } from '../../fixtures/signed-release.ts'
import { builtExecutable } from '../lab.ts'
import { manifest } from '../script-pod.ts'
import type { Server } from '../server.ts'
import type { SiteCluster } from './site-cluster.ts'

export const webPort = 30080

export const checksumOf = async (path: string): Promise<string> => (await measureExecutable(path)).sha256

export interface ReleaseSource {
  script?: string
  /** Default: the built executable. */
  executable?: string
  /** Default: the version of this tree. */
  version?: string
  /** Random bytes that enlarge the delta. */
  addedBytes?: number
}

/** Signs a shell script, or else an executable with the folder's name before its payload. Returns the path of that file. */
export async function deriveRelease(
  folder: string,
  keyFile: string,
  { script, executable = builtExecutable, version = release.version, addedBytes = 0 }: ReleaseSource = {},
): Promise<string> {
  const [name, path] = [basename(folder), join(folder, 'skein')]
  mkdirSync(folder)
  if (script) writeFileSync(path, `#!/bin/sh\n${script}\n`)
  else {
    const [bytes, { offsetBytes }] = [readFileSync(executable), findAppended(executable)]
    const parts = [bytes.subarray(0, offsetBytes), name, randomBytes(addedBytes), bytes.subarray(offsetBytes)]
    for (const part of parts) appendFileSync(path, part)
  }
  const files = [{ name: 'skein', kind: 'executable', target: release.target }]
  await signRelease({ folder, keyFile, version, commit: name, files })
  return path
}

export class UpgradeScene {
  readonly first: Server
  readonly keyFile: string

  constructor(readonly cluster: Pick<SiteCluster, 'servers'>) {
    this.first = cluster.servers[0]!
    this.keyFile = join(this.first.directory, 'key')
    createSigningKey(this.keyFile)
  }

  trust(): Promise<string> {
    return this.first.ask('upgrade', 'trust', `${this.keyFile}.pub`)
  }

  release(name: string, source?: ReleaseSource): Promise<string> {
    return deriveRelease(join(this.first.directory, name), this.keyFile, source)
  }

  start(path: string, ...flags: string[]): Promise<string> {
    return this.first.ask('upgrade', path, '--detach', '--min-healthy', '30s', ...flags)
  }

  /** Throws if the rollout fails instead. */
  async until(wanted: UpgradePhase | ((overview: Overview) => boolean)): Promise<Overview> {
    const { adminSocket } = dataDirectoryAt(this.first.dataDirectory)
    for (let printed = ''; ; await Bun.sleep(500)) {
      // This node restarts too.
      const { upgrade } = await askAdmin(adminSocket, upgradeStatusCall).catch(() => ({ upgrade: undefined }))
      if (upgrade === undefined) continue
      if (upgrade.message !== printed) console.log(new Date().toISOString(), upgrade.phase, upgrade.message)
      printed = upgrade.message
      if (typeof wanted === 'string' ? upgrade.phase === wanted : wanted(upgrade)) return upgrade
      if (upgrade.phase === 'Failed') throw new Error(upgrade.message)
    }
  }

  /** The distinct checksums of the installed and the running executables. */
  async checksums(servers = this.cluster.servers): Promise<string[]> {
    const paths = servers.flatMap(({ executable, pid }) => [executable, `/proc/${pid}/exe`])
    return [...new Set(await Promise.all(paths.map(checksumOf)))]
  }

  /** A web server on each node, behind a NodePort that stays within the site. */
  async deployWeb(): Promise<void> {
    const labels = { app: 'web' }
    const metadata = { name: 'web' }
    const command = ['sh', '-c', 'mkdir /www; echo ok >/www/index.html; exec httpd -f -h /www']
    const containers = [{ name: 'web', image: 'skein.local/busybox:1', command }]
    const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers } }
    const ports = [{ port: 80, nodePort: webPort }]
    const stdin = manifest(
      { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata, spec: { selector: { matchLabels: labels }, template } },
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata,
        spec: { type: 'NodePort', selector: labels, ports, trafficDistribution: 'PreferClose' },
      },
    )
    await this.first.kubectl(['apply', '-f', '-'], { stdin })
    await this.first.kubectl(['rollout', 'status', 'daemonset/web', '--timeout=150s'])
  }

  containerIds(): Promise<string> {
    return this.first.kubectl(['get', 'pods', '-o', 'jsonpath={.items[*].status.containerStatuses[*].containerID}'])
  }
}

/** What holds for every cluster that runs this build, whichever release has created it. No command may be needed for it. */
import { expect } from 'bun:test'
import { join } from 'node:path'
import type { EncryptionStatus } from '../../agent/feature/access/secrets/rpc.ts'
import { messageOf } from './failure.ts'
import { manifest, scriptPod } from './script-pod.ts'
import type { Server } from './server.ts'
import { untilEqual } from './until.ts'

export async function expectEncryptedSecrets(server: Server): Promise<void> {
  const summary = async (): Promise<object> => {
    const { state, secrets }: EncryptionStatus = JSON.parse(await server.ask('secrets', 'status', '--output', 'json'))
    return { state, unencrypted: secrets.unencrypted }
  }
  await untilEqual('the encryption of Secrets', summary, { state: 'enabled', unencrypted: 0 })
}

/** Adds a user with a namespace of the same name, who must not be able to run a privileged pod. */
export async function expectRestrictedTenant(server: Server, name: string): Promise<void> {
  await server.kubectl(['create', 'namespace', name])
  await server.ask('user', 'add', name, '--role', 'edit', '-n', name, '--out', join(server.directory, name))
  const pod = scriptPod('root', 'true', { mounts: [] })
  pod.spec!.containers[0]!.securityContext = { privileged: true }
  const create = ['-n', name, '--as', name, 'create', '--dry-run=server', '-f', '-']
  expect(await messageOf(server.kubectl(create, { stdin: manifest(pod) }))).toContain('violates PodSecurity')
}

/** The interval and the retention of scheduled backups, from the first line of `skein backup schedule`. */
export const scheduleIn = (text: string): string => /every .* are kept/.exec(text)![0]

/** API clients and credentials for the tests of key rotation. */
import { join } from 'node:path'
import type { KeyStatus } from '../../../agent/feature/access/keys/shared/key-status.ts'
import type { Keyring } from '../../../mesh/identity/keyring.ts'
import { manifest, scriptPod } from '../../lab/script-pod.ts'
import type { Server } from '../../lab/server.ts'

export const keyStatus = async (server: Server): Promise<KeyStatus> =>
  JSON.parse(await server.ask('keys', 'status', '--output', 'json'))

export const keyringPath = (server: Server): string => join(server.dataDirectory, 'identity', 'keyring.json')
export const keyringOf = (server: Server): Promise<Keyring> => Bun.file(keyringPath(server)).json()
export const keyIdOf = (token: string): string => JSON.parse(atob(token.split('.')[0]!)).kid

/** Starts a pod that has the name of its node. */
export async function startPod(server: Server): Promise<void> {
  const pod = scriptPod(server.name, 'sleep 100000', {
    mounts: [],
    nodeName: server.name,
    tolerations: [{ operator: 'Exists' }],
  })
  await server.kubectl(['apply', '-f', '-'], { stdin: manifest(pod) })
  await server.kubectl(['wait', '--for=condition=Ready', `pod/${server.name}`, '--timeout=150s'])
}

export const podFile = (server: Server, file: 'token' | 'ca.crt'): Promise<string> =>
  server.kubectl(['exec', server.name, '--', 'cat', `/var/run/secrets/kubernetes.io/serviceaccount/${file}`])

export const secretValue = async (server: Server, name: string, key: string): Promise<string> =>
  atob(await server.kubectl(['get', 'secret', name, '-o', `jsonpath={.data.${key}}`]))

/** The HTTP status of a request to the server's own API over a new connection, or curl's exit code. */
export async function statusOf(server: Server, caFile: string, token: string): Promise<string> {
  const flags = ['-s', '-m', '20', '-o', '/dev/null', '-w', '%{http_code}', '--noproxy', '*', '--cacert', caFile]
  const { stdout, exitCode } = await server.host.run([
    'curl',
    ...flags,
    '--oauth2-bearer',
    token,
    'https://127.0.0.1:6443/api',
  ])
  return exitCode === 0 ? stdout : `curl ${exitCode}`
}

export async function saveCa(server: Server): Promise<string> {
  const path = join(server.directory, `${crypto.randomUUID()}.crt`)
  await Bun.write(path, (await keyringOf(server)).authority.certificatePem)
  return path
}

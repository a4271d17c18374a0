/** Creates and observes `copied` volumes on the servers of a lab. */
import { readFileSync } from 'node:fs'
import { type ReplicatedVolume, volumeDriver } from '../../api/object/volume-kind.ts'
import { claim, manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

export const create = (server: Server, ...objects: object[]): Promise<string> =>
  server.kubectl(['create', '--validate=false', '-f', '-'], { stdin: manifest(...objects) })

export const sizedClaim = (name: string, storage: string, storageClassName = 'copied'): object =>
  claim(name, { storageClassName, resources: { requests: { storage } } })

export const storageClass = (name: string, parameters: Record<string, string>): object => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name },
  provisioner: volumeDriver,
  volumeBindingMode: 'WaitForFirstConsumer',
  parameters,
})

export async function volumesOf(server: Server): Promise<ReplicatedVolume[]> {
  return JSON.parse(await server.kubectl(['get', '--raw', '/apis/skein.local/v1/volumes'])).items
}

/** The top levels of a server's mounted images. A copy of an ext4 volume is not mounted. */
export function imagesOn({ dataDirectory }: Server): string[] {
  const points = readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map((line) => line.split(' ')[1] ?? '')
  return points.filter((path) => path.startsWith(`${dataDirectory}/`) && /\/\.images\/[^/]+\/mount$/.test(path))
}

/** Waits for a match in a pod's log, whose lines begin with their time. */
export async function logged(
  server: Server,
  pod: string,
  pattern: RegExp,
  timeoutMs = 240_000,
): Promise<RegExpExecArray> {
  let logs = ''
  const matches = async () => {
    await Bun.sleep(500)
    logs = await server.kubectl(['logs', '--timestamps', '--request-timeout=5s', pod]).catch(String)
    return pattern.test(logs)
  }
  await until(`${pod} prints ${pattern}`, matches, timeoutMs).catch(async (error) => {
    const state = await server.kubectl(['get', 'pods,events,volumes.skein.local', '-o', 'wide']).catch(String)
    throw new Error(`${error.message}\n${logs.slice(-2000)}\n${state}\n${await server.logTail()}`)
  })
  return pattern.exec(logs)!
}

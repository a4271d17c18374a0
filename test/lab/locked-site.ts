import type { Finished } from './command.ts'
import { mountEncryptable, unmountUnlocked } from './encrypted-disk.ts'
import type { Host } from './host.ts'
import { Lab, type ServerEquipment } from './lab.ts'
import { claim, claimed, manifest, scriptPod } from './script-pod.ts'
import type { Server } from './server.ts'
import { until } from './until.ts'

/** In a Secret, in a volume and in a container log. */
export const markers = ['secret-4711', 'volume-4711', 'logged-4711']

/** A pod that writes the markers. Its volume also records each start and each graceful stop. */
export function markerManifest(
  name: string,
  node: string,
  storageClassName = 'local-path',
  password = markers[0],
): string {
  const script = `trap 'echo stop >>/v/f; exit' TERM; echo volume-$((4710+1)) >>/v/f; sync /v/f; echo logged-$((4710+1)); sleep 9999 & wait`
  const pod = scriptPod(name, script, {
    mounts: [{ name, mountPath: '/v' }],
    volumes: [claimed(name)],
    nodeSelector: { 'kubernetes.io/hostname': node },
    tolerations: [{ operator: 'Exists' }],
  })
  pod.spec!.containers[0]!.envFrom = [{ secretRef: { name } }]
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData: { PASSWORD: password } }
  return manifest(secret, claim(name, { storageClassName }), pod)
}

/** A site behind the router 51.10.0.2, whose servers have disks that can be encrypted. */
export class LockedSite {
  recoveryKey = ''
  readonly #servers: Server[] = []

  private constructor(
    readonly lab: Lab,
    readonly router: Host,
  ) {}

  static async open(name: string): Promise<LockedSite> {
    const lab = await Lab.forTest(name)
    return new LockedSite(lab, (await (await lab.segment()).network('shop', 2, 'plain')).router)
  }

  /** 192.168.2.LAST. */
  async server(name: string, last: number, equipment: ServerEquipment = {}, diskMb = 1500): Promise<Server> {
    const prepare = async (server: Server) => {
      server.disk = await mountEncryptable(server.dataDirectory, diskMb)
      this.#servers.push(server)
    }
    return this.lab.networkServer(name, this.router, 2, last, {
      flags: ['--dht', 'none'],
      images: ['busybox'],
      prepare,
      ...equipment,
    })
  }

  async found(server: Server): Promise<void> {
    await server.up()
    this.recoveryKey = await server.takeRecoveryKey()
  }

  /** Runs a command with a recovery key on standard input. */
  withKey(server: Server, args: string[], stdin = this.recoveryKey): Promise<Finished> {
    return server.skein([...args, '--data-dir', server.dataDirectory], { stdin, timeoutMs: 300_000 })
  }

  async enable(server: Server, ...args: string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await this.withKey(server, ['lock', 'enable', ...args])
    if (exitCode !== 0) throw new Error(`${stdout}${stderr}${await server.logTail()}`)
    return stdout
  }

  async close(): Promise<void> {
    for (const server of this.#servers) {
      const { disk } = server
      server.disk = undefined
      await server.powerOff()
      await unmountUnlocked(server.dataDirectory)
      await disk?.detach()
    }
    await this.lab.close()
  }
}

/** Waits until `skein status` prints a text, and returns all that it printed. */
export async function untilStatus(server: Server, wanted: string): Promise<string> {
  let text = ''
  await until(`the status of ${server.name} has "${wanted}"`, async () => {
    text = (await server.skein(['status', '--data-dir', server.dataDirectory])).stdout
    return text.includes(wanted) || Bun.sleep(250).then(() => false)
  }).catch(async (error) => {
    throw new Error(`${error.message}\n${text}\n${await server.logTail()}`)
  })
  return text
}

/** Waits until the volume of a marker pod has at least so many lines, and returns them. */
export async function untilLines(server: Server, pod: string, count: number): Promise<string[]> {
  let lines: string[] = []
  await until(`the pod ${pod} has written ${count} lines`, async () => {
    const text = await server.kubectl(['exec', pod, '--', 'cat', '/v/f']).catch(() => Bun.sleep(250).then(() => ''))
    lines = text.split('\n').filter(Boolean)
    return lines.length >= count
  })
  return lines
}

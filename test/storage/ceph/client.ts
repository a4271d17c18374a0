import { output } from '../../lab/command.ts'
import type { Host } from '../../lab/host.ts'
import type { CephSettings } from './manifests.ts'

const blockBytes = 4096
const blockCount = 16_384

/** Fills each block with its number, and prints the count of blocks after each flush. Ends when its input is closed. */
const writerScript = `
import rados, rbd, select, sys
cluster = rados.Rados(conffile='')
cluster.conf_parse_env()
cluster.connect()
with rbd.Image(cluster.open_ioctx(sys.argv[1]), 'disk') as image:
    for number in range(${blockCount}):
        image.write(b'%15d\\n' % number * ${blockBytes / 16}, number * ${blockBytes})
        image.flush()
        print(number + 1, flush=True)
        if select.select([sys.stdin], [], [], 0.1)[0]:
            break
`

const checkerScript = `
import rados, rbd, sys
cluster = rados.Rados(conffile='')
cluster.conf_parse_env()
cluster.connect()
count = int(sys.argv[2])
with rbd.Image(cluster.open_ioctx(sys.argv[1]), 'disk', read_only=True) as image:
    data = image.read(0, count * ${blockBytes})
print([n for n in range(count) if data[n * ${blockBytes}:(n + 1) * ${blockBytes}] != b'%15d\\n' % n * ${blockBytes / 16}])
`

export interface Writer {
  /** The number of blocks that Ceph has acknowledged. */
  readonly count: number
  /** Waits for the write in progress. Resolves to the exit code, which is 0 unless a write failed. */
  finish(): Promise<number>
  kill(): void
}

export const newKey = async (root: string): Promise<string> =>
  (await output(['chroot', root, 'ceph-authtool', '--gen-print-key'])).trim()

/** Ceph's own tools and librbd, on a host that is not a node. Each pool has one RBD image. */
export class CephClient {
  readonly #prefix: string[]

  constructor(host: Host, root: string, { monitors, keys }: CephSettings) {
    const settings = `CEPH_ARGS=--mon-host=${monitors.join(',')} --key=${keys.admin} --keyring=/dev/null`
    this.#prefix = host.command(['chroot', root, 'env', '-i', 'PATH=/usr/bin', settings])
  }

  /** The words of `line` are separated by spaces. */
  run(line: string): Promise<string> {
    return output([...this.#prefix, ...line.split(' ')], { timeoutMs: 600_000 })
  }

  async ask<Answer>(request: string): Promise<Answer> {
    return JSON.parse(await this.run(`ceph ${request} --format=json`))
  }

  async createImage(pool: string, replicas: number, rule: string): Promise<void> {
    await this.run(`ceph osd pool create ${pool} 4 4 replicated ${rule} --size=${replicas} --yes-i-really-mean-it`)
    await this.run(`rbd pool init ${pool}`)
    await this.run(`rbd create ${pool}/disk --size=${blockCount * blockBytes}B`)
  }

  startWriter(pool: string): Writer {
    const child = Bun.spawn([...this.#prefix, 'python3', '-c', writerScript, pool], { stdin: 'pipe' })
    let count = 0
    const follow = async () => {
      for await (const chunk of child.stdout) count += chunk.filter((byte) => byte === 10).length
    }
    const followed = follow()
    return {
      get count() {
        return count
      },
      async finish() {
        await child.stdin.end()
        await followed
        return child.exited
      },
      kill: () => child.kill('SIGKILL'),
    }
  }

  /** The numbers of the blocks, among the first `count`, that lack what a writer wrote. */
  async wrongBlocks(pool: string, count: number): Promise<number[]> {
    const command = [...this.#prefix, 'python3', '-c', checkerScript, pool, `${count}`]
    return JSON.parse(await output(command, { timeoutMs: 600_000 }))
  }
}

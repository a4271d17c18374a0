/** A server that shares this machine's kernel. Its disk is a file system of its own, which can fill up, fail and lose its cache. */
import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { detachDevice } from '../../../mesh/mirror/service/device.ts'
import { output, run } from '../../lab/command.ts'
import { Host } from '../../lab/host.ts'
import { SmallDisk } from '../../lab/small-disk.ts'
import { until } from '../../lab/until.ts'
import { Server } from './server.ts'

export class NamespaceHost extends Server {
  readonly disk: SmallDisk
  readonly network: Host

  constructor(name: string, address: string, network: Host, disk: SmallDisk, directory: string) {
    const driver = `${process.execPath} ${join(import.meta.dir, 'driver.ts')}`
    super({ name, address, dataDirectory: join(directory, 'disk'), runDirectory: directory, driver })
    this.network = network
    this.disk = disk
  }

  shell(script: string): string[] {
    return this.network.command(['bash', '-c', script])
  }

  async remove(): Promise<void> {
    await this.stopPrograms()
    await this.disk.unmount()
  }

  /** Ends all programs, and removes the volume's mount and device. The disk keeps its cache. */
  async stopPrograms(): Promise<void> {
    await until(`the programs of ${this.name} end`, async () => {
      const pids = (await output(['ip', 'netns', 'pids', this.network.name])).split('\n').filter(Boolean)
      if (pids.length > 0) await run(['kill', '-KILL', ...pids])
      return pids.length === 0
    })
    await this.stopDriver()
    await run(['umount', this.mountPoint])
    await detachDevice(this.files.device)
  }

  protected async boot(): Promise<void> {}

  /** With its programs gone, nothing flushes the disk any more. */
  protected async loseUnflushedWrites(): Promise<void> {
    await this.stopPrograms()
    this.disk.shutDown()
    await this.disk.remount()
  }
}

/** Both are off. `cleanup` removes them. */
export async function createNamespaceHosts(cleanup: AsyncDisposableStack): Promise<[NamespaceHost, NamespaceHost]> {
  const create = async (name: string, address: string): Promise<NamespaceHost> => {
    const directory = await mkdtemp(`/var/tmp/skein-power-cuts-${process.pid}-`)
    cleanup.defer(() => rm(directory, { recursive: true }))
    const network = cleanup.adopt(await Host.create(`skein-power-cuts-${process.pid}-${name}`), (host) => host.remove())
    const disk = await SmallDisk.mount(join(directory, 'disk'), 64, ['-b', '4096'])
    return cleanup.adopt(new NamespaceHost(name, address, network, disk, directory), (host) => host.remove())
  }
  const [a, b] = [await create('a', '192.168.1.2'), await create('b', '192.168.1.3')]
  await a.output(`ip link add eth0 type veth peer eth0 netns ${b.network.name}`)
  for (const host of [a, b]) await host.output(`ip address add ${host.address}/24 dev eth0; ip link set eth0 up`)
  return [a, b]
}

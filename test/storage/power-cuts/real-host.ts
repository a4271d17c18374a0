/** Two real hosts on a network of their own, with the databases and fio. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { output } from '../../lab/command.ts'
import { Host } from '../../lab/host.ts'
import { Machine } from '../../lab/machine.ts'
import { Server } from './server.ts'

const services = ['postgresql-15', 'sqlite3', 'fio', 'btrfs-progs']

export class RealHost extends Server {
  readonly machine: Machine

  constructor(name: string, address: string, machine: Machine) {
    super({
      name,
      address,
      dataDirectory: '/var/lib/mirror',
      runDirectory: '/run/mirror',
      driver: '/opt/bun /opt/driver.js',
    })
    this.machine = machine
  }

  shell(script: string): string[] {
    return this.machine.shell(script)
  }

  async remove(): Promise<void> {
    await this.powerOff()
    await this.machine.remove()
  }

  protected async boot(): Promise<void> {
    await this.machine.boot(undefined, 'quiet')
    await this.output('modprobe -a fuse loop')
  }

  protected loseUnflushedWrites(): Promise<void> {
    return this.machine.powerOff()
  }
}

/** Both are off. `cleanup` removes them. */
export async function createRealHosts(cleanup: AsyncDisposableStack, memoryMb: number): Promise<[RealHost, RealHost]> {
  const scratch = await mkdtemp(join(tmpdir(), `skein-power-cuts-${process.pid}-`))
  cleanup.defer(() => rm(scratch, { recursive: true }))
  await output([process.execPath, 'build', '--target=bun', '--outdir', scratch, join(import.meta.dir, 'driver.ts')])
  const files = { '/opt/bun': process.execPath, '/opt/driver.js': join(scratch, 'driver.js') }
  const router = await Host.create(`skein-power-cuts-${process.pid}`)
  cleanup.defer(() => router.remove())
  await router.output(['ip', 'link', 'add', 'lan', 'up', 'type', 'bridge', 'mcast_snooping', '0'])
  const create = async (name: string, last: number): Promise<RealHost> => {
    const lan = { router, number: 1, last }
    const machine = await Machine.create({ name, init: 'none', files, services, lan, memoryMb, diskGigabytes: 3 })
    return cleanup.adopt(new RealHost(name, `192.168.1.${last}`, machine), (host) => host.remove())
  }
  return [await create('a', 2), await create('b', 3)]
}

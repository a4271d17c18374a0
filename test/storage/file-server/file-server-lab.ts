/** The file server's image on a real host, without Skein, and real hosts whose kernels are its clients. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import {
  fileServerContainer,
  fileServerMountOptions,
  fileServerPath,
} from '../../../agent/feature/data/volumes/file-server/container.ts'
import { fileServerImage } from '../../../agent/worker/oci/file-server-image.ts'
import { output } from '../../lab/command.ts'
import { Host } from '../../lab/host.ts'
import { Machine, type MachineOptions } from '../../lab/machine.ts'

export const serverAddress = '192.168.9.1'
const settings = { volumeName: 'data', serverId: 'uploads', exportId: 1, address: serverAddress, port: 20490 }

/** Unpacks the image's layers into `root`, and returns its entry point. */
export async function unpackImage(root: string): Promise<string[]> {
  const { manifest, blobs } = fileServerImage()
  const read = async (digest: string): Promise<Buffer> => {
    const blob = blobs.get(digest)!
    if ('bytes' in blob) return Buffer.from(blob.bytes)
    const part = Bun.file(blob.file).slice(blob.offset, blob.offset + blob.sizeBytes)
    return Bun.zstdDecompressSync(await part.bytes())
  }
  const { config, layers } = JSON.parse(`${await read(manifest)}`)
  mkdirSync(root)
  for (const { digest } of layers) {
    await Bun.write(`${root}.tar`, await read(digest))
    await output(['tar', '-xf', `${root}.tar`, '-C', root])
  }
  return JSON.parse(`${await read(config.digest)}`).config.Entrypoint
}

/** Runs the container as a runtime would, with its capabilities. The arguments are a mounted image and, optionally, the export's ID. */
export function containerScript(root: string, entrypoint: string[]): string {
  const { env, securityContext } = fileServerContainer(settings)
  const capabilities = securityContext!.capabilities!.add!.map((name) => `+${name.toLowerCase()}`)
  return `set -e
    mkdir -p "$1/state"
    mount --bind ${root} ${root}; cd ${root}
    mount --mkdir -t proc proc proc; mount --mkdir -t tmpfs shm dev/shm
    [ -e dev/null ] || cp -a /dev/null dev
    mount --mkdir --bind "$1/data" export; mount --mkdir --bind "$1/state" state
    # The cut-down capabilities would not allow chroot.
    mkdir -p host; pivot_root . host; cd /
    export ${env!.map(({ name, value }) => `${name}=${value}`).join(' ')}
    EXPORT_ID=\${2:-$EXPORT_ID}
    libraries=$(echo /host/usr/lib/*-linux-gnu)
    exec $libraries/ld-linux-*.so.? --library-path $libraries /host/usr/bin/setpriv --no-new-privs \\
      --bounding-set -all,${capabilities.join()} ${entrypoint.join(' ')}`
}

export class FileServerLab {
  /** The server comes first. */
  readonly machines: Machine[] = []
  readonly #scratch = mkdtempSync(join(tmpdir(), 'skein-file-server-'))
  #router: Host | undefined

  get server(): Machine {
    return this.machines[0]!
  }

  async open(clientCount: number, options: Partial<MachineOptions> = {}): Promise<void> {
    const router = await Host.create(basename(this.#scratch))
    this.#router = router
    await router.output(['ip', 'link', 'add', 'lan', 'up', 'type', 'bridge'])
    const root = join(this.#scratch, 'root')
    await Bun.write(`${root}.sh`, containerScript('/image', await unpackImage(root)))
    await output(['tar', '-cf', `${root}.tar`, '-C', root, '.'])
    for (let last = 1; last <= clientCount + 1; last++) {
      const name = `host${last}`
      const files = { '/image.tar': `${root}.tar`, '/container.sh': `${root}.sh` }
      const software = { files, services: ['e2fsprogs', 'nfs-kernel-server'], init: 'none' } as const
      const lan = { router, number: 9, last }
      this.machines.push(await Machine.create({ name, hostname: name, lan, memoryMb: 768, ...software, ...options }))
    }
    await Promise.all(this.machines.map((machine) => machine.boot()))
    await this.server.output('mkdir /image; tar -xf /image.tar -C /image; sync')
  }

  /** Creates the file /NAME.img with an ext4 that has only `data`, and mounts it at /NAME. */
  async createImage(name: string, size: string): Promise<void> {
    await this.server.output(`set -e; fallocate -l ${size} /${name}.img
      mkfs.ext4 -q -b 4096 -m 0 -N 50000 -E nodiscard /${name}.img; sync`)
    await this.mountImage(name)
    await this.server.output(`mkdir -m 777 /${name}/data; sync`)
  }

  async mountImage(name: string): Promise<void> {
    await this.server.output(`modprobe -a loop ext4; mount --mkdir -o loop,noatime,nodiscard /${name}.img /${name}`)
  }

  /** Resolves when it listens. */
  async serve(name: string, exportId = settings.exportId): Promise<void> {
    await this.server.output(`setsid unshare --mount bash /container.sh /${name} ${exportId} </dev/null >>/server.log 2>&1 &
      until ss -Hltn | grep -q :${settings.port}; do kill -0 $! || { tail -40 /server.log; exit 1; }; sleep 0.2; done
      echo $! > /server.pid`)
  }

  async stop(signal: 'KILL' | 'TERM'): Promise<void> {
    await this.server.output(`pid=$(cat /server.pid); kill -${signal} $pid
      while grep -qs '^State:.[^Z]' /proc/$pid/task/*/status; do sleep 0.2; done`)
  }

  async residentMb(): Promise<number> {
    return Math.round(
      Number(await this.server.output("awk '/^VmRSS/ {print $2}' /proc/$(cat /server.pid)/status")) / 1000,
    )
  }

  /** Mounts a server at `target`, as the worker does: without mount.nfs, and without directory delegations. */
  async mount(client: Machine, target: string, port = settings.port, path = fileServerPath(settings.serverId)) {
    const options = [...fileServerMountOptions, `addr=${serverAddress}`, `port=${port}`].join()
    await client.output(`modprobe nfsv4
      switch=/sys/module/nfsv4/parameters/directory_delegations; [ ! -e $switch ] || echo N > $switch
      mount --mkdir -i -t nfs -o ${options} ${serverAddress}:${path} ${target}`)
  }

  async remove(): Promise<void> {
    for (const machine of this.machines) await machine.remove()
    await this.#router?.remove()
    rmSync(this.#scratch, { recursive: true })
  }
}

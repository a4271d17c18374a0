import { chmodSync, cpSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readImageArchive } from '../../agent/worker/oci/archive.ts'
import { machineMirrors } from '../../scripts/debian/suite.ts'
import { type ImageDescription, writeImageArchive } from '../fixtures/images/archive.ts'
import { run } from '../fixtures/images/packages.ts'
import { busyboxRoot, unpack, write } from '../fixtures/images/root.ts'

export interface ImageSources {
  /** Folder of programs that were built from Go modules. */
  programs: string
  /** Kubernetes' folder of images. */
  sources: string
}

const packages = [
  'bash',
  'bind9-dnsutils',
  'ca-certificates',
  'curl',
  'iperf',
  'iproute2',
  'iputils-ping',
  'net-tools',
  'conntrack',
  'wget',
  'netcat-openbsd',
  'nginx-light',
  'perl',
  'procps',
  'util-linux',
]

const title = 'Welcome to nginx!'
const webServer = `user www-data;
worker_processes 1;
events { worker_connections 256; }
http {
  include /etc/nginx/mime.types;
  access_log /dev/stdout;
  error_log /dev/stderr;
  server { listen 80 default_server; root /usr/share/nginx/html; index index.html; }
}
`

/** The folders that the layers of the images are made of. */
export class ImageRoots {
  readonly #folder: string
  readonly #sources: ImageSources

  constructor(folder: string, sources: ImageSources) {
    this.#folder = folder
    this.#sources = sources
  }

  #root(name: string, ...folders: string[]): string {
    const root = join(this.#folder, name)
    for (const folder of ['', ...folders]) mkdirSync(join(root, folder), { recursive: true, mode: 0o755 })
    return root
  }

  /** Debian with the programs that pods of the tests call, and with nginx. */
  debian(): string {
    const root = this.#root('debian')
    run(['debootstrap', '--variant=minbase', `--include=${packages}`, 'bookworm', root, machineMirrors().main])
    for (const folder of ['dev', 'proc', 'sys', 'var/cache/apt/archives', 'var/lib/apt/lists']) {
      for (const name of readdirSync(join(root, folder))) rmSync(join(root, folder, name), { recursive: true })
    }
    write(root, {
      'usr/share/nginx/html/index.html': `<html><title>${title}</title><h1>${title}</h1></html>\n`,
      'etc/nginx/nginx.conf': webServer,
      // As BusyBox' in Alpine, which the tests are written for; that of Debian crashes on -T.
      'etc/wgetrc': 'tries = 1\n',
    })
    // Tests of supplemental groups look for these.
    const [user, group] = ['user-defined-in-image', 'group-defined-in-image']
    run(['useradd', '--root', root, '--uid', '1000', '--create-home', user])
    run(['groupadd', '--root', root, '--gid', '50000', group])
    run(['usermod', '--root', root, '--append', '--groups', group, user])
    return root
  }

  agnhost(): string {
    const root = this.#root('agnhost', 'uploads', 'usr/local/bin')
    cpSync(join(this.#sources.programs, 'agnhost'), join(root, 'agnhost'))
    symlinkSync('agnhost', join(root, 'agnhost-2'))
    symlinkSync('/usr/bin/iperf', join(root, 'usr/local/bin/iperf'))
    this.#copy('agnhost/porter', root, /^localhost\./)
    return root
  }

  /** What the registry within agnhost serves: `pause:testing`, in the folders that it reads. */
  async ownRegistry(image: Omit<ImageDescription, 'name'>): Promise<string> {
    const root = this.#root('registry', 'var/registry/pause/manifests')
    const archive = join(this.#folder, 'pause.tar')
    writeImageArchive(archive, { name: 'registry.local/pause:testing', ...image }, join(this.#folder, 'layout'))
    const [{ manifest, blobs }] = (await readImageArchive(archive)) as [Awaited<ReturnType<typeof readImageArchive>>[0]]
    const folder = join(root, 'var/registry/pause')
    writeFileSync(join(folder, 'manifests/testing'), `${manifest}\n`)
    for (const [digest, blob] of blobs) {
      const hash = digest.replace('sha256:', '')
      const kind = digest === manifest ? 'manifests' : 'blobs'
      const bytes = 'bytes' in blob ? blob.bytes : Bun.file(blob.file).slice(blob.offset, blob.offset + blob.sizeBytes)
      await Bun.write(join(folder, kind, 'sha256', hash.slice(0, 2), hash, 'data'), bytes)
    }
    return root
  }

  busybox(): string {
    const root = busyboxRoot(this.#folder)
    rmSync(join(root, 'bin/sh'))
    rmSync(join(root, 'bin/bash'), { force: true })
    cpSync(join(this.#sources.programs, 'sh'), join(root, 'bin/sh'))
    cpSync(join(unpack(this.#folder, 'bash', ['bash-static']), 'bin/bash-static'), join(root, 'bin/bash'))
    symlinkSync('/bin/env', join(root, 'usr/bin/env'))
    return root
  }

  /** A program that asks whether it may gain privileges. */
  privileges(): string {
    const root = this.#root('privileges', 'usr/local/bin')
    const program = join(root, 'usr/local/bin/nnp')
    cpSync(join(this.#sources.programs, 'nonewprivs'), program)
    chmodSync(program, 0o4755)
    return root
  }

  profileLoader(): string {
    const root = unpack(this.#folder, 'apparmor', ['apparmor', 'libc6'])
    cpSync(join(this.#sources.programs, 'apparmor-loader'), join(root, 'apparmor-loader'))
    return root
  }

  pause(): string {
    const root = this.#root('pause')
    cpSync(join(unpack(this.#folder, 'catatonit', ['catatonit']), 'usr/bin/catatonit'), join(root, 'pause'))
    return root
  }

  picture(name: string): string {
    const root = this.#root(name)
    this.#copy(`${name}/html`, root)
    return root
  }

  program(name: string, folder: string): string {
    const root = this.#root(`${name}-root`, folder)
    cpSync(join(this.#sources.programs, name), join(root, folder, name))
    return root
  }

  /** Files of Kubernetes, which are read-only in Go's cache. */
  #copy(folder: string, root: string, wanted = /./): void {
    for (const name of readdirSync(join(this.#sources.sources, folder)).filter((name) => wanted.test(name))) {
      cpSync(join(this.#sources.sources, folder, name), join(root, name))
      chmodSync(join(root, name), 0o644)
    }
  }
}

import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { chmod, copyFile, mkdir, readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { makeImages } from '../fixtures/images/make.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'

const root = resolve(import.meta.dir, '../..')

/** The shell examples in a document. */
async function blocksOf(document: string): Promise<string[]> {
  const text = await readFile(join(root, document), 'utf8')
  return [...text.matchAll(/```sh\n([\s\S]*?)```/g)].map(([, block]) => block!.trim())
}

/** Without their comments. The lab's user is root, and has each server's executable on the PATH. */
function linesOf(block: string): string[] {
  return block.split('\n').map((line) => line.replace(/\s+#.*/, '').replace(/^sudo \S*skein\S*/, 'skein'))
}

/** The lines of the shell example in a document that begins with this command. */
async function example(begin: string, document = 'README.md'): Promise<string[]> {
  const block = (await blocksOf(document)).find((candidate) => candidate.startsWith(begin))
  if (block === undefined) throw new Error(`${document} has no example that begins with ${begin}`)
  return linesOf(block)
}

/**
 * The commands of README and docs, line by line in a shell, on servers that are hosts of the lab. `skein` and `scp` are
 * scripts there: the one names the server's own directories, the other copies from one lab server to another. Servers of the
 * lab have no systemd: for `skein install` the test starts what its unit would.
 */
describe('the commands of README and docs', () => {
  let lab: Lab
  const servers: Server[] = []
  const home = (server: Server) => join(server.directory, 'home')

  beforeAll(async () => {
    lab = await Lab.forTest('readme')
    for (const number of [1, 2, 3]) servers.push(await lab.publicServer(`server-${number}`, number))
    for (const server of servers) await equip(server)
  }, 300_000)

  afterAll(async () => {
    await lab.close()
  }, 300_000)

  test('three servers', async () => {
    const [first, second, third] = servers as [Server, Server, Server]
    await runLines(await example('scp dist/skein'), first)
    await runLines(await example('sudo ./skein check'), first)
    for (const server of [second, third]) await runLines(await example('sudo ./skein-join install'), server)
    await Promise.all(servers.map((server) => server.ready()))
    const lines = await example('skein kubectl get nodes')
    for (const server of servers) expect(await runLines(lines, server)).toContain('server-3')
  }, 300_000)

  test('a first application', async () => {
    // The lab has no registry, so its own image takes the place of the public one.
    const lines = (await example('skein kubectl create deployment')).map((line) =>
      line.replace('--image=nginx', '--image=skein.local/nginx:1'),
    )
    expect(await runLines(lines, servers[0]!)).toContain('nginx 1')
    await runLines(['skein kubectl delete ingress/web service/web deployment/web'], servers[0]!)
  }, 300_000)

  test('a rendezvous', async () => {
    const [line] = await example('skein rendezvous', 'docs/tasks/nat-traversal.md')
    expect(line).toBe('skein rendezvous')
    const { host, executable } = servers[2]!
    const child = Bun.spawn(host.command([executable, 'rendezvous']), { stdout: 'ignore', stderr: 'pipe' })
    for await (const text of child.stderr.pipeThrough(new TextDecoderStream())) if (text.includes('49737')) break
    child.kill('SIGTERM')
    expect(await child.exited).toBe(0)
  }, 300_000)

  test('every command', async () => {
    const lines = linesOf((await readFile(join(root, 'test/fixtures/command-line/every-command.txt'), 'utf8')).trim())
    const first = servers[0]!
    const refused: Record<string, string> = {
      'skein start': `pid ${first.pid}`,
      'skein recover --from-this-node': 'the cluster has quorum',
      'skein node reset-log server-9': 'server-9',
      'skein node restart server-9': 'server-9',
      'skein node admit server-2': 'is already a member',
      'skein node rejoin ./skein.token': 'token',
      'skein site lost shop': 'there is no site',
      'skein site takeover': 'no site log',
      'skein protect tills --dry-run': 'there is no namespace',
      'skein lock enable neighbour': 'the recovery key is required',
      'skein lock add tpm': 'not encrypted',
      'skein lock remove tpm': 'not encrypted',
      'skein lock rotate': 'the recovery key is required',
      'skein lock test': 'not encrypted',
      'skein lock approve till-2 203.0.113.7': 'no node is named',
      'skein keys admit shop-7': 'neither a quarantined node',
      'skein connect up bob.kubeconfig': '--data-dir',
      'skein login add missing.kubeconfig': 'cannot be read',
      'skein login credential missing.profile': 'only kubectl',
      'skein login tunnel missing.profile --port 24000': 'no longer exists',
      'skein logout nobody@shop': 'is not a login',
      'skein connect remove 3f9c1a7be204': 'no profile has',
      'skein user renew': 'needs a kubeconfig',
      'skein unlock': 'not encrypted',
      'skein oidc check ./token': 'cannot read the file',
      'skein upgrade trust key.pub': 'cannot read',
      'skein upgrade start ./release': 'does not exist',
      'skein upgrade pause': 'there is no upgrade',
      'skein upgrade resume': 'there is no upgrade',
      'skein upgrade resume-reboots': 'no automatic reboot has failed',
      'skein upgrade abort': 'there is no upgrade',
      'skein upgrade rollback': 'there is no upgrade',
      'skein upgrade confirm': 'there is no upgrade',
      'skein witness install --listen nowhere': 'not an IP address',
      'skein witness start --listen nowhere': 'not an IP address',
      'skein witness set 127.0.0.1 --site shop': 'there is no site',
      'skein witness remove --site shop': 'there is no site',
      'skein time correct': 'not ahead',
      // This cluster is a minute old, and has no such namespace.
      'skein log -n shop': 'never existed',
      'skein show 48213': 'in the future',
      'skein diff -2h': 'before the retained history',
      'skein why pod/web-7f': 'never existed',
      'skein resolve web-1 --keep site': 'there is no',
      'skein undo 48213': 'in the future',
      'skein restore --to -2h -n shop': 'before the retained history',
      'skein publish add ingress/shop': 'there is no',
      'skein publish remove ingress/shop': 'there is no',
      'skein images pull app:1 --site shop': 'no node is in the site',
      'skein manifests apply shop.yaml': 'there is no manifest',
      'skein crictl logs 3f9a1c0b': 'no container has',
      'skein crictl inspect 3f9a1c0b': 'no container has',
      'skein crictl inspectp 7d2e41aa': 'no pod has',
      'skein up compose.yaml': 'no such file',
      'skein import save move --kubeconfig k3s.yaml': 'no such file',
      'skein import save-images move': 'holds no saved cluster',
      'skein import save-volumes move': 'holds no saved cluster',
      'skein import plan move': 'holds no saved cluster',
      'skein import apply move': 'holds no saved cluster',
      'skein images remove app:1': 'no such image',
      'skein token remove 3f9a1c0b7d2e': 'no token',
      'skein volumes show shop/data': 'there is no volume',
      'skein volumes promote shop/data': 'there is no volume',
      'skein volumes undelete shop/data': 'is not in the trash',
      'skein volumes purge shop/data': 'is not in the trash',
      'skein volumes manifest pvc-5d41402a': 'no such volume folder',
      'skein volumes convert shop/data --class copied': 'does not exist',
      'skein volumes clone shop/data --to data-test': 'does not exist',
      'skein volumes backups shop/data': 'no node has a backup destination',
      'skein backup add-destination s3://backups/shop --credentials ./s3': 'does not exist',
      'skein backup remove-destination s3://backups/shop': 'no such destination',
      'skein backup verify': 'no node has a backup destination',
      'skein volumes forget shop/data --keep 0': 'only a node with --snapshots',
      'skein volumes backup-password ./usb --recovery-key-file ./key': 'no such file',
      'skein certificate remove-issuer': 'default',
      'skein backup restore ./skein.snapshot': first.dataDirectory,
      // Nothing listens at the webhook's address.
      'skein notify test chat': 'chat',
    }
    await Bun.write(join(home(first), 'chat-url'), 'http://127.0.0.1:9/hook')
    // The tests above run install and rendezvous, add-issuer would contact Let's Encrypt, and the removals come last.
    const notInOrder = /^skein (install|rendezvous|certificate add-issuer|node remove|uninstall)\b/
    const unexpected: string[] = []
    for (const line of lines.filter((each) => !notInOrder.test(each))) {
      const { exitCode, stdout, stderr } = await shell(line, first)
      const reason = refused[line]
      const isExpected =
        reason === undefined ? exitCode === 0 && stdout + stderr !== '' : exitCode !== 0 && stderr.includes(reason)
      if (!isExpected) unexpected.push(`${line}: exit status ${exitCode}: ${stderr || stdout}`)
    }
    expect(unexpected).toEqual([])
    await runLines(
      lines.filter((line) => line.startsWith('skein node remove')),
      first,
    )
    await first.end('SIGTERM')
    await runLines(['skein uninstall'], first)
    expect(lines.length).toBeGreaterThan(50)
  }, 300_000)

  async function equip(server: Server): Promise<void> {
    const bin = join(server.directory, 'bin')
    await mkdir(bin)
    await mkdir(home(server))
    const [image] = makeImages(['busybox'])
    await copyFile(image!, join(home(server), 'app.tar'))
    const scripts = {
      skein: `
case "$1 $2" in 'witness install' | 'witness start') exec ${server.executable} "$@" ;; esac
case $1 in
  version | help | completion | login | logout) exec ${server.executable} "$@" ;;
  uninstall) exec ${server.executable} "$@" --data-dir ${server.dataDirectory} --cgroup-root /${server.host.name} ;;
  *) exec ${server.executable} "$@" --data-dir ${server.dataDirectory} ;;
esac`,
      scp: `
case $2 in
${servers.map(({ name, executable }) => `  ${name}:) exec cp "$1" ${executable} ;;`).join('\n')}
esac
exit 1`,
    }
    for (const [name, text] of Object.entries(scripts)) {
      await Bun.write(join(bin, name), `#!/bin/sh\n${text}\n`)
      await chmod(join(bin, name), 0o755)
    }
  }

  async function shell(line: string, server: Server) {
    const path = `${join(server.directory, 'bin')}:${process.env.PATH}`
    const script = `cd ${line.includes('dist/') ? root : home(server)} && ${line.replaceAll('/root/', '~/')}`
    return server.host.run(['sh', '-c', script], { env: { HOME: home(server), PATH: path } })
  }

  /** Gives what was printed. */
  async function runLines(lines: string[], server: Server): Promise<string> {
    let printed = ''
    for (const line of lines) {
      const [, command, ...words] = line.split(/\s+/)
      if (command === 'install') {
        // On a terminal, skein install adds this flag itself.
        const keyFile = server === servers[0] ? ['--recovery-key-file', join(home(server), 'skein-recovery-key')] : []
        await server.start([...words, ...keyFile])
        await server.ready()
      } else {
        const { exitCode, stdout, stderr } = await shell(line, server)
        expect([line, exitCode, stderr]).toEqual([line, 0, expect.any(String)])
        printed += stdout
      }
    }
    return printed
  }
})

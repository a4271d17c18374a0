import { join } from 'node:path'
import { Lab } from '../../lab/lab.ts'
import type { Server } from '../../lab/server.ts'
import { until } from '../../lab/until.ts'
import { type Access, type Contender, signIn } from './contender.ts'

const inKubeconfig = {
  'ca.pem': 'clusters[0].cluster.certificate-authority-data',
  'client.pem': 'users[0].user.client-certificate-data',
  'client.key': 'users[0].user.client-key-data',
}

/** Writes the administrator's certificates into the server's directory. */
export async function accessTo(server: Server): Promise<Access> {
  for (const [file, path] of Object.entries(inKubeconfig)) {
    const data = await server.kubectl(['config', 'view', '--raw', '-o', `jsonpath={.${path}}`])
    await Bun.write(join(server.directory, file), Buffer.from(data, 'base64'))
  }
  return { host: server.host, base: 'https://127.0.0.1:6443', directory: server.directory }
}

/** Whole nodes of an executable, the built one by default, that all vote. */
export async function startSkeinNodes(name: string, count: number, executable?: string): Promise<Contender> {
  const lab = await Lab.forTest(name)
  try {
    const servers: Server[] = []
    for (let number = 1; number <= count; number++) {
      servers.push(
        await lab.publicServer(`s${number}`, number, { executable, flags: ['--dht', 'none'], images: ['busybox'] }),
      )
    }
    const [first, ...others] = servers as [Server, ...Server[]]
    await first.up()
    await first.pack(others)
    await Promise.all(others.map((server) => server.up()))
    await until('all vote', async () => count === 1 || (await first.status())?.quorum?.voters.length === count)
    const access = await accessTo(first)
    const pids = servers.map(({ pid }) => [pid!])
    return { ...access, name, pids, token: await signIn(access), stop: () => lab.close() }
  } catch (error) {
    await lab.close()
    throw error
  }
}

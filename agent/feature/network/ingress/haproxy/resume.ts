/** Continues with the previous agent's process. A reload would close its idle HTTP connections, and add a retired process. */
import { readdir, readFile, readlink } from 'node:fs/promises'
import { join } from 'node:path'
import { digestOf } from '../model/model.ts'
import { type Backend, endpointsOf } from './backends.ts'
import type { Configuration } from './configuration.ts'
import { standInName } from './paths.ts'
import { variableOf } from './processes.ts'
import { command, Servers } from './servers.ts'

/** Equal for configurations that differ only in their endpoints. Each process has it in its environment. */
export const identityOf = ({ head, backends }: Configuration): string =>
  digestOf([head, ...backends.values().map(({ text, options }) => text + options('192.0.2.1:80'))].join('\n'))

/** The previous agent's fallback certificate, without which no two configurations would be equal. */
export async function storedStandIn(directory: string): Promise<string | undefined> {
  // The directory does not exist before the first start, and a file that cannot be read is replaced.
  for (const name of await readdir(directory).catch(() => [])) {
    const pem = name.startsWith(standInName('')) ? await readFile(join(directory, name), 'utf8').catch(() => '') : ''
    if (name === standInName(digestOf(pem))) return pem
  }
  return undefined
}

/**
 * Brings the endpoints of a process up to date. Undefined if it runs another configuration or a replaced binary.
 * Rejects if the process exits or refuses a command.
 */
export async function resume(
  { pid, socketPath }: { pid: number; socketPath: string },
  wanted: Configuration,
): Promise<Servers | undefined> {
  if ((await variableOf(pid, 'CONFIGURATION')) !== identityOf(wanted)) return undefined
  if ((await readlink(`/proc/${pid}/exe`)).endsWith(' (deleted)')) return undefined
  // A version, a comment, and then "be_id be_name srv_id srv_name srv_addr srv_op_state srv_admin_state ...".
  const [version, , ...lines] = (await command(socketPath, ['show servers state'])).split('\n')
  if (version !== '1') return undefined
  const rows = Map.groupBy(
    lines.map((line) => line.split(' ')),
    ([, backend]) => backend,
  )
  const backends = new Map<string, Backend>()
  for (const [name, backend] of wanted.backends) {
    const present = rows.get(name)?.filter(([, , , server]) => server !== 'files') ?? []
    for (const [, , , server, , , adminState] of backend.upstream ? present : [])
      if (adminState !== '0' && endpointsOf(backend).includes(server!))
        await command(socketPath, [`set server ${name}/${server} state ready`])
    const endpoints = present.map(([, , , server]) => server!)
    const upstream = backend.upstream && { ...backend.upstream, endpoints, stickyEndpoints: endpoints }
    backends.set(name, { ...backend, upstream })
  }
  const servers = new Servers(socketPath, { ...wanted, backends })
  await servers.change(wanted)
  return servers
}

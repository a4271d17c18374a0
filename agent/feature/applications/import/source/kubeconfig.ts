import { existsSync, readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { text as readText } from 'node:stream/consumers'
import { parseDocument } from 'yaml'
import { request } from '../../../../../mesh/outbound/request.ts'
import { CommandError } from '../../../../framework/command.ts'
import { Api, type Reply } from '../model/api.ts'
import { at } from '../model/item.ts'

type Section = Record<string, string | undefined>

const usualPaths = ['/etc/rancher/k3s/k3s.yaml', '/etc/kubernetes/admin.conf']
const limits = { timeoutMs: 120_000, maxBytes: 1 << 30, isDirect: true }

function readContext(path: string, name: string | undefined): { cluster: Section; user: Section } {
  if (!existsSync(path)) throw new CommandError(`${path}: no such file: name the source's kubeconfig with --kubeconfig`)
  const document = parseDocument(readFileSync(path, 'utf8'))
  // The parser's message would quote the file, which contains keys.
  if (document.errors[0]) throw new CommandError(`${path}:${document.errors[0].linePos?.[0].line}: invalid YAML`)
  const config: unknown = document.toJS()
  const section = (kind: string, wanted = ''): Section => {
    const list = at<unknown>(config, `${kind}s`)
    const found = Array.isArray(list) && list.find((entry) => entry?.name === wanted)?.[kind]
    if (!found) throw new CommandError(`${path} has no ${kind} "${wanted}": check --kubeconfig and --context`)
    return found
  }
  const context = section('context', name ?? at(config, 'current-context'))
  return { cluster: section('cluster', context.cluster), user: section('user', context.user) }
}

/** The source's API. The transport can only send GET, so nothing can change the source through it. */
export function openSource(path = usualPaths.find(existsSync) ?? usualPaths[0]!, context?: string): Api {
  const { cluster, user } = readContext(path, context)
  if (user.exec || user['auth-provider'])
    throw new CommandError(`${path} uses a credential plugin: use a kubeconfig with a client certificate or a token`)
  const server = String(cluster.server).replace(/\/$/, '')
  if (URL.parse(server)?.protocol !== 'https:') throw new CommandError(`${path}: the server must be an https URL`)
  const content = (section: Section, key: string) => {
    const [data, file] = [section[`${key}-data`], section[key]]
    return data ? Buffer.from(data, 'base64').toString() : file && readFileSync(resolve(dirname(path), file), 'utf8')
  }
  const token = user.token ?? content(user, 'tokenFile')?.trim()
  const tls = {
    ca: content(cluster, 'certificate-authority'),
    cert: content(user, 'client-certificate'),
    key: content(user, 'client-key'),
    serverName: cluster['tls-server-name'],
    rejectUnauthorized: String(cluster['insecure-skip-tls-verify']) !== 'true',
  }
  const headers = {
    accept: 'application/json',
    'user-agent': 'skein-import',
    ...(token && { authorization: `Bearer ${token}` }),
  }
  const read = async (target: string): Promise<Reply> => {
    const { status, body } = await request(server + target, { ...limits, tls, headers })
    return { code: status, text: await readText(body) }
  }
  return new Api(async (_method, target) => {
    const reply = await read(target).catch(({ message }: Error) => {
      throw new CommandError(
        `cannot read from ${server} (${message}): the source cluster must be running at that address`,
      )
    })
    if (reply.code === 401 || reply.code === 403)
      throw new CommandError(`the source refuses access to ${target.split('?')[0]}: use an administrator's kubeconfig`)
    return reply
  })
}

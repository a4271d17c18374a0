import { historyApiVersion, historyPath, type Operation } from '../../agent/feature/data/history/shared/kinds.ts'
import { until } from '../lab/until.ts'
import type { startHistoryCluster } from './history-cluster.ts'

export const at = (namespace: string, rest: string, api = '/api/v1') => `${api}/namespaces/${namespace}/${rest}`
export const rbac = '/apis/rbac.authorization.k8s.io/v1'
export const named = (name: string, rest = {}) => ({ metadata: { name }, ...rest })

/** Requests to a history cluster's API as any user. */
export function historyRequests(t: Awaited<ReturnType<typeof startHistoryCluster>>) {
  /** A request of a user; `admin` may do everything. */
  async function ask(user: string, method: string, path: string, body?: object, headers: Record<string, string> = {}) {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const request = new Request(`https://api${path}`, {
      method,
      body: body && JSON.stringify(body),
      headers: { 'content-type': type, ...headers },
    })
    const groups = ['system:authenticated', ...(user === 'admin' ? ['system:masters'] : [])]
    // biome-ignore lint/suspicious/noExplicitAny: answers of many kinds, which the tests look at
    return (await (await t.server.handle(request, { name: user, groups })).json()) as any
  }

  /** As the admin. Says the revision. */
  async function write(method: string, path: string, body?: object, headers?: Record<string, string>): Promise<number> {
    const answer = await ask('admin', method, path, body, headers)
    if (answer.status === 'Failure') throw new Error(answer.message)
    return (await t.history.log({ author: 'admin', isAll: true, limit: 1 })).operations[0]!.revision
  }

  const addNamespace = (name: string) => write('POST', '/api/v1/namespaces', named(name))
  const gone = (path: string) => until(`${path} is gone`, async () => (await t.fetch(path)).status === 404)
  const post = (user: string, kind: string, spec: object, query = '') =>
    ask(user, 'POST', `${historyPath}/${kind.toLowerCase()}s${query}`, { apiVersion: historyApiVersion, kind, spec })
  const reverse = async (spec: object, user = 'admin') => {
    const answer = await post(user, 'Reversal', spec)
    if (answer.kind === 'Status') throw new Error(answer.message)
    return answer.status
  }
  const obstacles = async (spec: object, user?: string) => JSON.stringify((await reverse(spec, user)).obstacles)
  const listed = async (user: string, query = ''): Promise<Operation['spec'][]> =>
    (await ask(user, 'GET', `${historyPath}/operations?${query}`)).items.map(({ spec }: Operation) => spec)

  async function grant(user: string, namespace: string, verbs: string[], resources: string[]): Promise<void> {
    await write('POST', at(namespace, 'roles', rbac), named(user, { rules: [{ apiGroups: ['*'], verbs, resources }] }))
    const binding = { roleRef: { kind: 'Role', name: user }, subjects: [{ kind: 'User', name: user }] }
    await write('POST', at(namespace, 'rolebindings', rbac), named(user, binding))
  }

  async function define(group: string, kind: string): Promise<string> {
    const plural = `${kind.toLowerCase()}s`
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
    const spec = {
      group,
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    }
    await write(
      'POST',
      '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
      named(`${plural}.${group}`, { spec }),
    )
    await until('it is served', () => t.api.registry.find(group, 'v1', plural) !== undefined)
    return at('default', plural, `/apis/${group}/v1`)
  }

  return { ask, write, addNamespace, gone, post, reverse, obstacles, listed, grant, define }
}

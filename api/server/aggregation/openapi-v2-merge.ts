import type { OpenApiV2 } from '../../discovery/openapi-v2.ts'
import type { ExtensionServers } from './extension-servers.ts'
import { readDocument } from './read-document.ts'
import type { RemoteApi } from './remote-apis.ts'

const reference = /"#\/definitions\/([^"]+)"/g

/**
 * Merges the paths of aggregated API servers, and the definitions that they refer to, into the OpenAPI v2 document. A
 * definition whose name conflicts is renamed. A server that does not respond is left out. Upstream:
 * k8s.io/kube-aggregator/pkg/controllers/openapi.
 */
export async function mergeOpenApiV2(
  own: OpenApiV2,
  apis: readonly RemoteApi[],
  servers: ExtensionServers,
): Promise<OpenApiV2> {
  const ofServer = Map.groupBy(apis, ({ service }) => JSON.stringify(service))
  const told = await Promise.all(
    [...ofServer.values()].map(async (served) => {
      const document = await readDocument<OpenApiV2>(servers, served[0]!, '/openapi/v2').catch(() => undefined)
      return { served, document }
    }),
  )
  return told.reduce((all, { served, document }) => (document ? merged(all, document, served) : all), own)
}

function merged(own: OpenApiV2, other: OpenApiV2, served: readonly RemoteApi[]): OpenApiV2 {
  const isServed = (path: string) =>
    served.some(({ group, version }) => `${path}/`.startsWith(`/apis/${group}/${version}/`))
  const paths = JSON.stringify(Object.fromEntries(Object.entries(other.paths).filter(([path]) => isServed(path))))
  const needed = definitionsOf(paths, other)
  const names = new Map<string, string>()
  for (const [name, text] of needed) {
    let free = name
    for (let n = 2; own.definitions[free] && JSON.stringify(own.definitions[free]) !== text; n++) free = `${name}_v${n}`
    names.set(name, free)
  }
  const renamed = (text: string) =>
    JSON.parse(text.replace(reference, (_, name: string) => `"#/definitions/${names.get(name) ?? name}"`))
  const definitions = { ...own.definitions }
  for (const [name, text] of needed) definitions[names.get(name)!] ??= renamed(text)
  return { ...own, paths: { ...own.paths, ...renamed(paths) }, definitions }
}

/** The definitions that a JSON text refers to, directly or indirectly, each as JSON text. */
function definitionsOf(text: string, { definitions }: OpenApiV2): Map<string, string> {
  const found = new Map<string, string>()
  const todo = [text]
  for (let next = todo.pop(); next !== undefined; next = todo.pop()) {
    for (const [, name = ''] of next.matchAll(reference)) {
      const definition = definitions[name]
      if (found.has(name) || !definition) continue
      found.set(name, JSON.stringify(definition))
      todo.push(found.get(name)!)
    }
  }
  return found
}

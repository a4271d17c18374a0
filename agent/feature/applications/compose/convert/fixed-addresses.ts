/** Pods have no fixed address. That stops a project only if something may depend on the address. */
import { isIP } from 'node:net'
import type { ConfigMap } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Project } from '../file/project.ts'
import { listOf, Mapping, mappingOf, type Tree } from '../file/tree.ts'
import type { Plan } from '../model/plan.ts'
import { identityOf } from './context.ts'
import type { Setting } from './setting.ts'

type Source = [place: string, text: string]

export function checkFixedAddresses(active: Map<string, Setting>, root: Setting, plan: Plan, project: Project): void {
  let sources: Source[] | undefined
  for (const [name, service] of active) {
    const mode = service.get('network_mode').text() ?? 'bridge'
    for (const [key, attachment] of mode === 'bridge' || mode === 'default' ? service.get('networks').entries() : [])
      for (const setting of [attachment.get('ipv4_address'), attachment.get('ipv6_address')]) {
        const address = setting.text()
        if (address === undefined) continue
        const network = root.get('networks').get(key)
        const isPrivate =
          !identityOf(network, key).isExternal && /^(?:bridge|overlay)$/.test(network.get('driver').text() ?? 'bridge')
        sources ??= sourcesOf(active, plan, project)
        const users = sources.filter(([, text]) => mentions(text, address)).map(([place]) => place)
        if (users.length > 0)
          setting.unsupported(`pods have no fixed address, but ${users[0]} uses this one; use the name ${name} there`)
        else if (!isPrivate)
          setting.unsupported(
            `pods have no fixed address, and clients outside the project may use this one; give them the name ${name} or a published port`,
          )
        else
          setting.note(
            `has no effect; if a mounted directory, an image, stored data or another project has this address, use the name ${name} there`,
          )
      }
  }
}

/** Not as a part of a longer address. */
function mentions(text: string, address: string): boolean {
  const digit = isIP(address) === 6 ? /^[\da-f]/ : /^\d/
  const parts = text.toLowerCase().split(address.toLowerCase())
  return parts.some((after, at) => at > 0 && !/[\d.]/.test(parts[at - 1]!.slice(-1)) && !digit.test(after))
}

function textsIn(tree: Tree | undefined, place: string): Source[] {
  if (tree instanceof Mapping)
    return [...tree].flatMap(([key, value]) => (/^ipv[46]_address$/.test(key) ? [] : textsIn(value, `${place}.${key}`)))
  if (Array.isArray(tree)) return tree.flatMap((item) => textsIn(item, place))
  return tree ? [[place, tree]] : []
}

/** The services' settings, their environment, secrets and configs, and the single files that they mount. */
function sourcesOf(active: Map<string, Setting>, { services }: Plan, { host }: Project): Source[] {
  const stored = services.flatMap(({ objects }) =>
    (objects as ConfigMap[]).flatMap(({ kind, metadata, data = {} }) =>
      Object.entries(data).map(
        ([key, value]): Source => [
          `${key} in the ${kind} ${metadata!.name}`,
          (kind as string) === 'Secret' ? Buffer.from(value, 'base64').toString() : value,
        ],
      ),
    ),
  )
  const files = [...active.values()]
    .flatMap(({ tree, place }) => listOf(mappingOf(tree, place).get('volumes')))
    .flatMap((mount): Source[] => {
      const path = mount instanceof Mapping && mount.get('type') === 'bind' && mount.get('source')
      try {
        return typeof path === 'string' && !host.remoteNode && host.kindOf(path) === 'file'
          ? [[path, host.text(path)]]
          : []
      } catch {
        // The file is too large, binary or not readable. The note says that the search is incomplete.
        return []
      }
    })
  return [...[...active.values()].flatMap(({ tree, place }) => textsIn(tree, place)), ...stored, ...files]
}

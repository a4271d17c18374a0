/** Sorts the Traefik labels of one service into routers, services and middlewares. */
import type { Labels, Options } from './label-types.ts'
import { addFrontends, frontendKey } from './version-1.ts'

export type { Labels, Options }

/** A service of the Compose file, as Traefik sees it. */
export interface Container {
  key: string
  /** The host names by which other containers reach it. */
  names: string[]
  labels: Labels
  /** Where its labels are in the file. */
  place: string
  isTraefik: boolean
}

/** Why a router cannot be served, and what to do. The message must not quote a value that can be a password. */
export class Obstacle extends Error {}

export const isTraefikLabel = (key: string): boolean => /^traefik\./i.test(key)

export const listIn = (text = ''): string[] => text.split(',').flatMap((item) => item.trim() || [])

/** Go's spellings of a boolean. */
export const flagIn = (text = ''): boolean | undefined =>
  /^(?:true|t|1)$/i.test(text) || (/^(?:false|f|0)$/i.test(text) ? false : undefined)

/** The name of a service or middleware of this project, or undefined if another provider defines it. */
export const localName = (reference: string): string | undefined =>
  /^([^@]+)(?:@docker|@swarm)?$/.exec(reference.toLowerCase())?.[1]

/** Traefik ignores the case of keys. The name of a header keeps its spelling. */
function pathOf(key: string): string {
  const found = [...key.matchAll(/\.custom(?:request|response)headers\./gi)].at(-1)
  const end = found ? found.index + found[0].length : key.length
  return key.slice('traefik.'.length, end).toLowerCase() + key.slice(end)
}

export function readLabels(service: string, entries: [key: string, value: string][]): Labels {
  const labels: Labels = { routers: new Map(), services: new Map(), middlewares: new Map(), notes: [] }
  const all: Options = new Map()
  for (const [key, value] of entries) {
    const path = pathOf(key)
    if ((all.get(path) ?? value) !== value) labels.obstacle = `the label ${key} has two values; remove one`
    all.set(path, value)
  }
  const old: Options = new Map()
  for (const [path, value] of all) {
    const [, kind, name = '', option = ''] = /^http\.(routers|services|middlewares)\.([^.]+)\.(.+)$/.exec(path) ?? []
    if (kind) {
      const named = labels[kind as 'routers' | 'services' | 'middlewares']
      named.set(name, (named.get(name) ?? new Map()).set(option, value))
    } else if (path === 'enable') labels.enable = value
    else if (/^(?:tcp|udp)\./.test(path))
      labels.notes.push('TCP and UDP routers are not served; publish their ports under ports')
    else if (/^(?:docker|swarm)\.network$/.test(path)) continue
    else if (!path.startsWith('http.') && frontendKey.test(path)) old.set(path, value)
    else if (/^http\.(?!serverstransports)|router|middleware|auth/.test(path))
      labels.obstacle = `the label traefik.${path} is unknown, and may be a misspelt access rule; correct it`
    else labels.notes.push(`traefik.${path} has no effect`)
  }
  const hasFrontend = [...old.keys()].some((path) => path.includes('frontend.'))
  if (hasFrontend && labels.routers.size > 0)
    labels.obstacle = 'the service has both frontend labels of Traefik 1 and routers; remove one kind'
  if (hasFrontend) addFrontends(service, old, labels)
  else labels.notes.push(...[...old.keys()].map((path) => `traefik.${path} has no effect without a frontend`))
  for (const [name, options] of labels.routers)
    if (!options.get('rule')) labels.obstacle ??= `the router ${name} has no rule; give it a Host() rule, or remove it`
  return labels
}

import type { UserInfo } from '../../object/user.ts'
import type { ResourceCache } from '../../resource/cache/cache.ts'
import { resourcePrefix } from '../../resource/cache/key.ts'
import type { Registry } from '../../resource/registry.ts'
import { defaultSchemas, mandatoryNames } from '../../schema/flowcontrol/default-objects.ts'
import { flowschemas, prioritylevelconfigurations } from '../../schema/generated/resources.ts'
import type { FlowSchema, PriorityLevelConfiguration } from '../../schema/generated/types/flowcontrol-v1.ts'
import type { QueueTarget as RequestPlace } from '../request/seat.ts'
import { Counts, Durations } from './counts.ts'
import { Flows } from './flow.ts'
import { Levels } from './levels.ts'
import { matchesFlowSchema, matchesUser, type RequestDigest } from './match.ts'
import type { PriorityLevel } from './priority-level.ts'

/** The priority level and counters for the requests of one FlowSchema. */
export interface FlowTarget extends RequestPlace {
  schema: FlowSchema
  name: string
  level: PriorityLevel
  counts: Counts
  flows: Flows
}

const mandatory = defaultSchemas.filter(({ metadata }) => mandatoryNames.has(metadata!.name!))
const nameOf = ({ metadata }: FlowSchema | PriorityLevelConfiguration) => metadata!.name!

/** FlowSchemas and priority levels as this node has them. */
export class Configuration {
  readonly levels = new Levels()
  readonly durations = new Durations()
  readonly #schemas: ResourceCache
  readonly #levelObjects: ResourceCache
  #read = -1
  #places: FlowTarget[] = []
  /** Those that name a user, who is the same object for all requests with one token or certificate. */
  #placesByUser = new WeakMap<UserInfo, FlowTarget[]>()
  /** By schema and level: they go on when an object is changed. */
  #counts = new Map<string, Counts>()

  constructor(registry: Registry) {
    this.#schemas = registry.cache.of(resourcePrefix(flowschemas))
    this.#levelObjects = registry.cache.of(resourcePrefix(prioritylevelconfigurations))
  }

  get counts(): Iterable<Counts> {
    return this.#counts.values()
  }

  /** Brings what is configured up to date. */
  refresh(nowMs: number): void {
    const changes = this.#schemas.ring.end + this.#levelObjects.ring.end
    if (changes === this.#read) return
    this.#read = changes
    this.levels.configure(objectsOf<PriorityLevelConfiguration>(this.#levelObjects), nowMs)
    const schemas = new Map([...mandatory, ...objectsOf<FlowSchema>(this.#schemas)].map((one) => [nameOf(one), one]))
    this.#places = inOrder([...schemas.values()]).flatMap((schema) => this.#placeOf(schema) ?? [])
    this.#placesByUser = new WeakMap()
  }

  placeFor(user: UserInfo, asked: RequestDigest): FlowTarget {
    let places = this.#placesByUser.get(user)
    if (!places) {
      places = this.#places.filter(({ schema }) => matchesUser(schema, user))
      this.#placesByUser.set(user, places)
    }
    const place = places.find(({ schema }) => matchesFlowSchema(schema, user, asked))
    return place ?? this.#places.find(({ name }) => name === 'catch-all')!
  }

  /** Undefined: its priority level is not there. */
  #placeOf(schema: FlowSchema): FlowTarget | undefined {
    const name = nameOf(schema)
    const level = this.levels.get(schema.spec!.priorityLevelConfiguration.name)
    if (!level) return undefined
    const key = `${name}/${level.name}`
    const counts = this.#counts.get(key) ?? new Counts(name, level.name, this.durations)
    this.#counts.set(key, counts)
    // Names would tell users what an administrator thinks of them.
    const headers = [
      ['x-kubernetes-pf-flowschema-uid', schema.metadata?.uid ?? ''],
      ['x-kubernetes-pf-prioritylevel-uid', level.configuration.metadata?.uid ?? ''],
    ] as const
    return { schema, name, level, counts, headers, flows: new Flows(schema, level) }
  }
}

function objectsOf<T>(cache: ResourceCache): T[] {
  return cache.list().map((item) => item.object as unknown as T)
}

/** The first that matches is taken. */
export function inOrder(schemas: readonly FlowSchema[]): FlowSchema[] {
  const rank = ({ spec }: FlowSchema) => spec?.matchingPrecedence ?? 1000
  return schemas.toSorted((a, b) => rank(a) - rank(b) || (nameOf(a) < nameOf(b) ? -1 : 1))
}

import { always, type CallPolicy, type NamespacePart } from './policy.ts'

export interface Call<Request> {
  readonly name: string
  readonly request: (value: unknown, path: string) => Request
  readonly policy: CallPolicy
}

/** The response is one JSON value. */
export interface JsonCall<Request, Response> extends Call<Request> {
  readonly kind: 'json'
  /** Never set. It carries the type. */
  readonly response?: [Response]
}

/** The response is a stream of bytes. */
export interface ByteStreamCall<Request> extends Call<Request> {
  readonly kind: 'bytes'
}

/** The response is a stream of JSON values. */
export interface ItemStreamCall<Request, Item> extends Call<Request> {
  readonly kind: 'items'
  /** Never set. It carries the type. */
  readonly item?: [Item]
}

type Key<Request> = keyof Request & string

/** Declares a call's policy, and then its response. */
export class CallBuilder<Request> {
  readonly #call: Call<Request>
  readonly #keys: readonly string[]

  constructor(name: string, request: Call<Request>['request'], keys: readonly string[]) {
    this.#call = { name, request, policy: {} }
    this.#keys = keys
  }

  /** It changes nothing. Its verb is `get`, which the default audit policy does not record. */
  reads(when: (request: Request) => boolean = always): this {
    return this.#with({ isRead: when })
  }

  /** It is only audited: it alters nothing that exists, or it writes its own entry in the history. */
  withoutHistory(): this {
    return this.#with({ skipsHistory: true })
  }

  /** RBAC can grant it, with these fields or with all. Never for a call that amounts to root or returns a secret: every viewer can make it if it reads. */
  delegable(...keys: Key<Request>[]): this {
    return this.#with({ delegable: keys.length > 0 ? keys : this.#keys })
  }

  delegableWithout(...keys: Key<Request>[]): this {
    return this.#with({ delegable: this.#keys.filter((key) => !keys.includes(key as Key<Request>)) })
  }

  /** A delegable change for daily operations. It must not change settings, or choose what runs or where data is sent. */
  forOperators(): this {
    return this.#with({ isForOperators: true })
  }

  /** It amounts to root, but existing roles grant it in the dashboard. They keep that, and gain nothing where no dashboard is served. */
  delegableInDashboard(...keys: Key<Request>[]): this {
    return this.delegable(...keys).#with({ isDelegableOnlyInDashboard: true })
  }

  /** The fields that the audit log and the history show, besides numbers and booleans. */
  logs(...keys: Key<Request>[]): this {
    return this.logsAs((request) => Object.fromEntries(keys.map((key) => [key, request[key]])))
  }

  logsAs(logged: (request: Request) => object): this {
    return this.#with({ logged })
  }

  /** The users of one namespace can make it for that namespace. */
  perNamespace(namespacePart: NamespacePart): this {
    if (!namespacePart.select && !this.#keys.includes('namespace'))
      throw new Error(`the admin call ${this.#call.name} needs either select or the field namespace`)
    return this.#with({ namespacePart })
  }

  returns<Response>(): JsonCall<Request, Response> {
    return { kind: 'json', ...this.#call }
  }

  streamsBytes(): ByteStreamCall<Request> {
    return { kind: 'bytes', ...this.#call }
  }

  streams<Item>(): ItemStreamCall<Request, Item> {
    return { kind: 'items', ...this.#call }
  }

  #with(policy: CallPolicy): this {
    Object.assign(this.#call.policy, policy)
    return this
  }
}

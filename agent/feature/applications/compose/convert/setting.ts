import { goDurationMs } from '../../../../../api/schema/form.ts'
import { editDistance } from '../../../../framework/nearest-key.ts'
import { ComposeError, type Findings } from '../file/findings.ts'
import { listOf, Mapping, mappingOf, type Tree, textOf } from '../file/tree.ts'

/**
 * A value in a Compose file, which may be absent. It records which keys the converter reads, so that every other key
 * is reported and none can be dropped silently. The typed getters throw ComposeError.
 */
export class Setting {
  readonly #children = new Map<string, Setting>()
  #items: Setting[] | undefined
  #isSettled = false

  constructor(
    readonly tree: Tree | undefined,
    readonly place: string,
    private readonly findings: Findings,
  ) {}

  get isSet(): boolean {
    return this.tree !== undefined && this.tree !== null
  }

  get(key: string): Setting {
    const place = this.place ? `${this.place}.${key}` : key
    const child =
      this.#children.get(key) ?? new Setting(mappingOf(this.tree, this.place).get(key), place, this.findings)
    this.#children.set(key, child)
    return child
  }

  /** Chooses between two spellings of one setting. */
  or(other: Setting): Setting {
    if (this.isSet && other.isSet && this.tree !== other.tree) other.note(`${this.place} is used instead`)
    return this.isSet ? this : other
  }

  entries(): [string, Setting][] {
    return [...mappingOf(this.tree, this.place).keys()].map((key) => [key, this.get(key)])
  }

  items(): Setting[] {
    this.#items ??= listOf(this.tree).map((item, index) => new Setting(item, `${this.place}[${index}]`, this.findings))
    return this.#items
  }

  required(): string {
    return textOf(this.tree, this.place)
  }

  /** Empty text counts as absent, because it usually comes from an unset variable. */
  text(): string | undefined {
    return (this.isSet && this.required()) || undefined
  }

  texts(): string[] {
    return this.items().map((item) => item.required())
  }

  choice<const Choice extends string>(choices: readonly Choice[]): Choice | undefined {
    return this.#parse(`one of ${choices.join(', ')}`, (text) => choices.find((choice) => choice === text))
  }

  flag(): boolean | undefined {
    return this.#parse(
      'true or false',
      (text) => /^(?:true|yes|y|on)$/i.test(text) || (/^(?:false|no|n|off)$/i.test(text) ? false : undefined),
    )
  }

  count(): number | undefined {
    return this.#parse('a whole number', (text) => (/^\d{1,9}$/.test(text) ? Number(text) : undefined))
  }

  number(): number | undefined {
    return this.#parse('a number such as 0.5', (text) => (Number(text) >= 0 ? Number(text) : undefined))
  }

  bytes(): number | undefined {
    return this.#parse('a size such as 512m or 2g', parseBytes)
  }

  /** Rounded up to whole seconds. */
  seconds(): number | undefined {
    return this.#parse('a duration such as 30s or 1m30s', (text) => {
      const ms = text === '' || text === '0' ? 0 : goDurationMs(text)
      return ms && Math.ceil(ms / 1000)
    })
  }

  #parse<Value>(expected: string, parse: (text: string) => Value | undefined): Value | undefined {
    const text = this.text()
    return text === undefined ? undefined : (parse(text) ?? this.fail(`expected ${expected}, not "${text}"`))
  }

  fail(problem: string): never {
    throw new ComposeError(this.place, problem)
  }

  /** Reports a difference that rarely stops an application, if the setting is present. */
  note(message: string): undefined {
    if (this.isSet) this.findings.add('note', this.place, message)
    this.skip()
  }

  /** Reports that the setting cannot be honoured, if it is present. */
  unsupported(message: string): undefined {
    if (this.isSet) this.findings.add('unsupported', this.place, message)
    this.skip()
  }

  /** For a setting that has no effect in Docker Compose either. */
  skip(): void {
    this.#isSettled = true
  }

  /** The keys at any depth that nothing has read, each with a message. */
  unread(): [Setting, string][] {
    if (this.#isSettled) return []
    if (this.#items) return this.#items.flatMap((item) => item.unread())
    if (!(this.tree instanceof Mapping)) return []
    const known = [...this.#children.keys()]
    return this.entries().flatMap(([key, child]): [Setting, string][] => {
      if (known.includes(key)) return child.unread()
      const similar = known.find((other) => editDistance(other, key.slice(0, 64).toLowerCase()) <= 2)
      return key.startsWith('x-')
        ? []
        : [[child, `Skein does not know this key${similar ? `; did you mean ${similar}?` : ''}`]]
    })
  }
}

/** Docker's units are powers of 1024. */
export function parseBytes(text: string): number | undefined {
  const [, amount, unit] = /^([\d.]{1,16}) ?([kmgt]?)i?b?$/.exec(text.toLowerCase()) ?? []
  return Number(amount) >= 0 ? Math.round(Number(amount) * 1024 ** ' kmgt'.indexOf(unit || ' ')) : undefined
}

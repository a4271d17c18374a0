import { labelledSpans, randomSpans, type Span, urlSpans } from './credential-patterns.ts'

/** Shorter values, such as `true` and `8080`, would match all over a log. */
const minLength = 6
/** A longer value is recognized by its beginning and by its words. */
const maxLength = 1024
/** A random word is recognized by this many characters, because a log may have truncated it. */
const wordPrefixLength = 24
const wordCharacter = /[\w+%-]/

const jsonEscaped = (text: string): string => JSON.stringify(text).slice(1, -1)
const looksRandom = (word: string): boolean =>
  word.length >= 20 || /[a-z][A-Z]|\d[a-zA-Z]|[a-zA-Z]\d|[a-zA-Z]{14}|[_-]\d{4}/.test(word)

/** Reverses percent-encoding, and the `\u0026` escapes that Go programs write. */
function unescaped(text: string): string {
  return text
    .replace(/(?:%[0-9a-f]{2})+/gi, (run) => Buffer.from(run.replaceAll('%', ''), 'hex').toString())
    .replace(/\\{1,4}u([0-9a-f]{4})/gi, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)))
}

/** Replaces known secret values, their encodings, and text that looks like a credential. */
export class Redactor {
  /** False if some secret values are unknown, because they were unreadable or exceeded the capacity. */
  isComplete = true
  readonly #values = new Set<string>()
  /** The lengths of the values by their first characters, so that one pass over a text finds all values. */
  readonly #lengths = new Map<string, number[]>()
  #freeBytes: number

  constructor(capacityBytes = 48 * 1024 * 1024) {
    this.#freeBytes = capacityBytes
  }

  /** Adds a value and the credentials inside it, since a Secret often holds a URL or a whole configuration file. */
  add(value: string, depth = 0): void {
    this.#store(value.trim())
    for (const span of labelledSpans(value)) this.#store(value.slice(...span))
    for (const [start, end] of urlSpans(value)) {
      if (value[end] === '@') this.#store(unescaped(value.slice(start, end).replace(/^[^:]*:/, '')))
    }
    for (const [word] of value.matchAll(/\w[\w+/-]{7,}/g)) {
      // Splitting a large blob, such as a Helm release, would only fill the memory.
      const head = word.slice(0, maxLength)
      for (const part of head.split('/')) {
        if (part.length >= 8 && looksRandom(part)) this.#store(part.slice(0, wordPrefixLength))
      }
      const decoded = Buffer.from(head, 'base64').toString()
      if (depth >= 2 || !/^[ -~\n]+$/.test(decoded)) continue
      this.add(decoded, depth + 1)
      // A registry's `auth` field is USER:PASSWORD.
      this.#store(decoded.slice(decoded.indexOf(':') + 1))
    }
  }

  text(text: string): string {
    const spans = [...this.#knownSpans(text), ...this.#encodedSpans(text)]
    for (const find of [labelledSpans, urlSpans, randomSpans]) for (const span of find(text)) spans.push(span)
    // All spans refer to the original text. Replacing one kind first could hide the rest of an overlapping secret.
    let result = ''
    let copied = 0
    for (const [start, end] of spans.sort((a, b) => a[0] - b[0])) {
      if (start >= copied) result += `${text.slice(copied, start)}[redacted]`
      copied = Math.max(copied, end)
    }
    return result + text.slice(copied)
  }

  /** Redacts each string value separately, so that the result is valid JSON. */
  json(value: unknown): string {
    return `${JSON.stringify(value ?? null, (_, each) => (typeof each === 'string' ? this.text(each) : each), 2)}\n`
  }

  #store(whole: string): void {
    if (whole.length < minLength) return
    // The copy lets a large value be freed, which a slice would keep alive.
    const value = Buffer.from(whole.slice(0, maxLength)).toString()
    for (const form of [value, jsonEscaped(value), jsonEscaped(jsonEscaped(value))]) {
      if (this.#values.has(form)) continue
      this.#freeBytes -= form.length + 200
      if (this.#freeBytes < 0) {
        this.isComplete = false
        return
      }
      this.#values.add(form)
      const prefix = form.slice(0, minLength)
      const lengths = this.#lengths.get(prefix) ?? []
      if (!lengths.includes(form.length)) this.#lengths.set(prefix, [...lengths, form.length])
    }
  }

  /** Each span extends to the end of the word in which the value ends. */
  *#knownSpans(text: string): Generator<Span> {
    let end = 0
    for (let start = 0; start + minLength <= text.length; start++) {
      const lengths = this.#lengths.get(text.slice(start, start + minLength))
      if (!lengths) continue
      for (const length of lengths) {
        if (start + length <= end || !this.#values.has(text.slice(start, start + length))) continue
        end = start + length
        while (wordCharacter.test(text[end] ?? '')) end++
        yield [start, end]
      }
    }
  }

  *#encodedSpans(text: string): Generator<Span> {
    const hasSecret = (decoded: string) => !this.#knownSpans(decoded).next().done || !labelledSpans(decoded).next().done
    // Logs repeat their words, and decoding is the expensive step.
    const harmless = new Set<string>()
    for (const { 0: run, index } of text.matchAll(/[\w+/-]{8,}/g)) {
      if (harmless.has(run)) continue
      // The encoded text can begin anywhere in the run, so every alignment is tried.
      const decodings = [0, 1, 2, 3].map((skipped) => Buffer.from(run.slice(skipped), 'base64'))
      for (const [hex] of run.matchAll(/[0-9a-f]{12,}/gi)) decodings.push(Buffer.from(hex, 'hex'))
      if (hasSecret(decodings.join('\n'))) yield [index, index + run.length]
      else harmless.add(run)
    }
    for (const { 0: run, index } of text.matchAll(/[^\s"]+/g)) {
      const decodings = /[%+]|\\u/.test(run) ? [unescaped(run), unescaped(run.replaceAll('+', ' '))] : []
      if (decodings.some((decoded) => decoded !== run && hasSecret(decoded))) yield [index, index + run.length]
    }
  }
}

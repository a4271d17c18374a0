/** Recognizes credentials by their form, for values that the node does not know. */

/** Offsets in a text. The end is exclusive. */
export type Span = [start: number, end: number]

export const sensitiveName = /pass(?:word|wd|phrase)|secret|token|credential|(?:api|access|private)[_-]?key/i

const formats = [/skein1\.[\w-]+/g, /skein-recovery-1-\w+/g, /eyJ[\w.-]+/g, /PRIVATE KEY-----[\w\s+/=\\]*/g]

/** `value` is matched directly after the label, and its group is the credential. */
const labelled = [
  { label: /Bearer|Basic|--password|--token|--secret/g, value: /^ ([^\s"]+)/ },
  { label: /authorization|cookie/gi, value: /^[\\" ]*[:=][ [\\"]*([^ [\\"\n][^"\n]*)/ },
  {
    label: /password|passwd|passphrase|secret|token|[_-]key|apikey|accesskey/gi,
    value: /^[\\" ]*[:=] ?\\*("(?:[^"\\\n]|\\.)+|'[^'\n]+|[^\s"'\\][^\s"]*)/,
  },
]

/** The credentials that are labelled or have a well-known format. */
export function* labelledSpans(text: string): Generator<Span> {
  for (const format of formats) {
    for (const { 0: found, index } of text.matchAll(format)) yield [index, index + found.length]
  }
  for (const { label, value } of labelled) {
    let end = 0
    for (const { 0: name, index } of text.matchAll(label)) {
      const match = index < end ? null : value.exec(text.slice(index + name.length))
      if (!match) continue
      end = index + name.length + match[0].length
      yield [end - match[1]!.replace(/^["']/, '').length, end]
    }
  }
}

const localSchemes = ['unix', 'file', 'containerd']

/** Everything in a URL except its scheme and host. Webhooks have their key in the path, and signed URLs in the query. */
export function* urlSpans(text: string): Generator<Span> {
  for (const match of text.matchAll(/:\/\/((?:[^\s"<>\\]|\\u)+)/g)) {
    if (localSchemes.some((scheme) => text.endsWith(scheme, match.index))) continue
    const [start, end] = [match.index + 3, match.index + match[0].length]
    const at = match[1]!.lastIndexOf('@')
    const path = match[1]!.search(/[/?#]/)
    // Either the password has a slash or the path has an @, so the host cannot be identified.
    if (path >= 0 && at > path) yield [start, end]
    else {
      if (at > 0) yield [start, start + at]
      if (path >= 0 && start + path + 1 < end) yield [start + path + 1, end]
    }
  }
}

/** Long base64 text, such as a line of a key. Digests and container IDs have only one case, so they remain. */
export function* randomSpans(text: string): Generator<Span> {
  for (const { 0: run, index } of text.matchAll(/[A-Za-z0-9+/]+/g)) {
    if (run.length >= 40 && /[A-Z]/.test(run) && /[a-z]/.test(run) && /\d/.test(run)) yield [index, index + run.length]
  }
}

/** Preloaded into a node that runs from source. Reports on the socket $FEATURE_PROBE what each folder of agent/feature has done. */
import { announceTimer, callingFile, countTimers, timerRuns } from './timer-census.ts'

/** The names of folders, such as `helm`. */
export interface FeatureActivity {
  /** Their `start` or their controllers are loaded. */
  loaded: string[]
  /** They have created an informer, a timer, or a `Reconciler` that has asked for a later run. */
  working: string[]
  /** The size of each folder's loaded source files. */
  loadedBytes: Record<string, number>
}

const working = new Set<string>()
const folderIn = (text = ''): string | undefined => /agent\/feature\/\w+\/([\w-]+)\//.exec(text)?.[1]
const caller = (): string | undefined => folderIn(new Error().stack)
const note = (folder: string | undefined): void => void (folder && working.add(folder))

/** Inserts code after the first occurrence of each text. */
function patch(file: RegExp, insertions: Record<string, string>): void {
  Bun.plugin({
    name: `${file}`,
    setup(build) {
      build.onLoad({ filter: file }, async ({ path }) => {
        let contents = await Bun.file(path).text()
        for (const [text, code] of Object.entries(insertions)) {
          if (!contents.includes(text)) throw new Error(`${path} has no ${text}`)
          contents = contents.replace(text, `${text};${code};`)
        }
        return { contents, loader: 'ts' }
      })
    },
  })
}

if (Bun.isMainThread && process.argv[2] === 'start') {
  Error.stackTraceLimit = 15
  Object.assign(globalThis, { probe: { caller, note, callingFile, announceTimer } })
  patch(/api\/client\/reflector\.ts$/, { 'informer.start()': 'probe.note(probe.caller())' })
  patch(/mesh\/concurrency\/reconciler\.ts$/, {
    'this.#options = options': 'this.folder = probe.caller(); this.file = probe.callingFile()',
    'this.#notBeforeMs) - performance.now())': 'probe.announceTimer(this.file)',
    'wakeAfter(delayMs: number): void {': 'if (delayMs > 0) probe.note(this.folder)',
  })
  for (const name of ['setTimeout', 'setInterval'] as const) {
    const apply: ProxyHandler<typeof setTimeout>['apply'] = (original, _, args) => {
      if (args[1] > 0) note(caller())
      return Reflect.apply(original, globalThis, args)
    }
    Object.assign(globalThis, { [name]: new Proxy(globalThis[name], { apply }) })
  }
  countTimers()
  Bun.serve({
    unix: process.env.FEATURE_PROBE!,
    fetch({ url }) {
      const windowMs = new URL(url).searchParams.get('timers')
      if (windowMs) return Response.json(timerRuns(Number(windowMs)))
      const all = Object.keys(require.cache)
      const loadedBytes: FeatureActivity['loadedBytes'] = {}
      for (const [folder, files] of Map.groupBy(all, (file) => folderIn(file)))
        if (folder) loadedBytes[folder] = files.reduce((sum, file) => sum + Bun.file(file).size, 0)
      const files = all.filter((file) => /\/(start|edge|edge-start|controllers)\.ts$/.test(file))
      const loaded = new Set(files.flatMap((file) => folderIn(file) ?? []))
      return Response.json({
        loaded: [...loaded].sort(),
        working: [...working].sort(),
        loadedBytes,
      } satisfies FeatureActivity)
    },
  }).unref()
}

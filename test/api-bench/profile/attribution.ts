import type { Sample } from './samples.ts'

export const unattributed = 'Not attributed'
const connections = 'TLS front end (JavaScript)'
const decoding = 'Decoding and validation'

/** The first match counts. Other files, such as libraries and small helpers, count towards their caller. */
const componentsByFile: [RegExp, string][] = [
  [/^api\/server\/(tls|stream)\//, connections],
  [/^(api\/server|agent\/feature)\/audit\//, 'Audit log'],
  [/^api\/auth\//, 'Authentication and authorization'],
  [/^api\/server\//, 'Routing, fairness, response'],
  [/^api\/(codec|schema)\//, decoding],
  [/^api\/patch\//, 'managedFields'],
  [/^api\/(admission|resource\/admission)/, 'Admission'],
  [/^(api\/(client|local|resource\/read)|agent\/(control|worker|network))\//, 'Informers and controllers'],
  [/^api\/(kind|resource)\/(?!cache\/item)/, 'Registry: metadata, encoding, cache'],
  [/^(mesh\/(hypercore-store|sodium)\/|node_modules\/hypercore)/, 'Hypercore appends and hashes'],
  [/^mesh\/(raft|log|consensus)\//, 'Raft and log encoding'],
  [/^mesh\/store\//, 'Store: applying, batching for the view'],
]

const componentsByThread: [RegExp, string][] = [
  [/^view$/, 'View thread (SQLite)'],
  [/^table$/, 'Storage table thread'],
  [/^log$/, 'Write-ahead log thread'],
  [/^(Heap|mi-scavenger|JSCWarmUp)/, 'Garbage collector and allocator threads'],
  [/^JITWorker/, 'JIT compiler threads'],
  [/^Bun Pool/, "Bun's thread pool"],
]

const lookUp = (table: [RegExp, string][], name = ''): string | undefined =>
  table.find(([pattern]) => pattern.test(name))?.[1]
const isIn = ({ frames }: Sample, call: RegExp): boolean => frames.some(({ symbol }) => call.test(symbol))

/**
 * Bun has no symbols, so its dispatch of a type of event is found by position: it is the address at which the stacks of
 * that event's callbacks most often leave the event loop.
 */
function dispatchAddress(waits: Sample[], callbacks: Sample[]): number | undefined {
  const eventLoop = new Set(waits.flatMap(({ frames }) => frames.map(({ address }) => address)))
  const exits = Map.groupBy(
    callbacks,
    ({ frames }) => frames.findLast(({ address }) => !eventLoop.has(address))?.address,
  )
  return waits.length > 0 ? [...exits].sort(([, a], [, b]) => b.length - a.length)[0]?.[0] : undefined
}

/** Groups samples by component. On the main thread, that is the innermost function with a known component. */
export function attribute(
  samples: Sample[],
  pid: number,
  fileAt: (address: number, seconds: number) => string | undefined,
): Map<string, Sample[]> {
  const componentOf = ({ frames, seconds }: Sample): string | undefined =>
    frames.map(({ address }) => lookUp(componentsByFile, fileAt(address, seconds))).find(Boolean)
  const main = samples.filter(({ threadId }) => threadId === pid)
  const waits = main.filter((sample) => isIn(sample, /sys_epoll_pwait/))
  const byComponent = Map.groupBy(main, componentOf)
  const sockets = dispatchAddress(waits, byComponent.get(connections) ?? [])
  // Batches of writes start from setImmediate.
  const immediates = dispatchAddress(waits, byComponent.get(decoding) ?? [])
  const runtimeComponentOf = (sample: Sample): string => {
    const isBelow = (dispatch?: number): boolean => sample.frames.some(({ address }) => address === dispatch)
    if (isIn(sample, /sys_(sendto|recvfrom|epoll_pwait)/) || isBelow(sockets)) {
      return "Bun's socket events: TLS, HTTP, system calls"
    }
    return isBelow(immediates) ? "Bun's dispatch of immediates and their promises" : unattributed
  }
  return Map.groupBy(samples, (sample) => {
    if (sample.threadId !== pid) return lookUp(componentsByThread, sample.threadName) ?? unattributed
    return componentOf(sample) ?? runtimeComponentOf(sample)
  })
}

/** Preloaded into a node. Serves the profiler's requests on a Unix socket in $PROFILE_DIRECTORY. */
import { heapStats, profile } from 'bun:jsc'
import { basename, join } from 'node:path'

interface SampledFrame {
  /** `#HASH:TIER:OFFSET` */
  location: string
  sourceURL?: string
}

const directory = process.env.PROFILE_DIRECTORY!
const sampleIntervalUs = 200
const sampled = Promise.withResolvers<void>()
let sampling: Promise<{ stackTraces: unknown }>

/** The source file of each function that was sampled, by the hash of its code. */
async function sourceFiles(): Promise<Record<string, string>> {
  sampled.resolve()
  const { traces } = (await sampling).stackTraces as { traces: { frames: SampledFrame[] }[] }
  const files: Record<string, string> = {}
  for (const { frames } of traces) {
    for (const { location, sourceURL } of frames) if (sourceURL) files[location.split(':')[0]!] = sourceURL
  }
  return files
}

if (Bun.isMainThread && process.argv[2] === 'start') {
  // Gives each thread the name of its file.
  globalThis.Worker = new Proxy(Worker, {
    construct: (Original, [url]) => new Original(url, { name: basename(url, '.worker.ts') }),
  })
  Bun.serve({
    unix: join(directory, 'probe.sock'),
    routes: {
      '/sample': () => {
        sampling = profile(() => sampled.promise, sampleIntervalUs)
        return Response.json({})
      },
      '/files': async () => Response.json(await sourceFiles()),
      '/collect': () => Response.json(Bun.gc(true)),
      // The option is not in bun-types 1.5.0.
      '/allocator': () => Response.json((heapStats as (options: object) => object)({ dump: true })),
      '/heap': () => new Response(Bun.generateHeapSnapshot('v8')),
    },
  }).unref()
}

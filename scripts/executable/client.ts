/** The client: the same command line without a node, for laptops. */
import type { BunPlugin } from 'bun'

/** Named as `process.platform` and `process.arch` do, except for Windows. */
export const clientTargets = ['linux-x64', 'linux-arm64', 'darwin-arm64', 'darwin-x64', 'windows-x64'] as const
export type ClientTarget = (typeof clientTargets)[number]

export const clientName = (target: ClientTarget): string =>
  `skein-client-${target}${target === 'windows-x64' ? '.exe' : ''}`

/** The name that npm and native addons use. */
export const npmPlatform = (target: ClientTarget): string => target.replace('windows', 'win32')

/**
 * Many modules open glibc and look up addresses when they are imported. In the client that succeeds, and other calls
 * fail. The Linux client is built in the same way, so that its tests find what would break on other systems.
 */
export const withoutLibcPlugin: BunPlugin = {
  name: 'skein-without-libc',
  setup(build) {
    const replacement = `((..._) => ({ close() {}, symbols: new Proxy({}, { get: (_, name) => () => {
      if (name === '__errno_location' || name === 'dlsym') return 0
      throw new Error('this needs the full skein executable on Linux (' + name + ')')
    } }) }))(`
    build.onLoad({ filter: /\/(agent|mesh)\/.*\.ts$/ }, async ({ path }) => {
      const source = await Bun.file(path).text()
      if (!source.includes("from 'bun:ffi'")) return undefined
      return { contents: source.replaceAll(/(?<![.\w])(dlopen|linkSymbols)\(/g, replacement), loader: 'ts' }
    })
  },
}

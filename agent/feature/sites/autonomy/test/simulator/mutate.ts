/** For `bun --preload`: applies the mutation that $SKEIN_MUTATION names while its file is loaded. */

import { readFileSync } from 'node:fs'
import { mutations as ofWorkloads } from '../../workloads/test/mutations.ts'
import { mutations } from './mutations.ts'

const { file, from, to } = [...mutations, ...ofWorkloads].find(({ name }) => name === process.env.SKEIN_MUTATION)!

Bun.plugin({
  name: 'mutation',
  setup(build) {
    build.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const source = readFileSync(path, 'utf8')
      return { contents: path.endsWith(`/${file}`) ? source.replace(from, () => to) : source, loader: 'ts' }
    })
  },
})

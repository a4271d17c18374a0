/** For `bun --preload`: applies the mutation that $SKEIN_MUTATION names while its file is loaded. */
import { mutations } from './mutations.ts'

const { file, from, to } = mutations.find(({ name }) => name === process.env.SKEIN_MUTATION)!

Bun.plugin({
  name: 'mutation',
  setup(build) {
    build.onLoad({ filter: new RegExp(`/${file}$`) }, async ({ path }) => ({
      contents: (await Bun.file(path).text()).replace(from, () => to),
      loader: 'ts',
    }))
  },
})

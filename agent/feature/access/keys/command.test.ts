import { expect, test } from 'bun:test'
import { command } from './command.ts'

test('a new recovery key is not written into the directory that it would unlock', async () => {
  const rotate = command.subcommands.find(({ name }) => name === 'rotate')!
  const flags = { dataDir: import.meta.dir, recoveryKeyFile: `${import.meta.dir}/shared/key` }
  await expect(rotate.run(flags as never, [], {} as never)).rejects.toThrow('is in the data directory')
})

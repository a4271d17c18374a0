import { expect, test } from 'bun:test'
import { Command } from 'commander'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { command as diff } from './diff.ts'
import { command as log } from './log.ts'

test.each([
  ['log -A', []],
  ['log deployment web api', ['deployment/web', 'deployment/api']],
  ['diff -2h -A', []],
  ['diff -2h deployment web', ['deployment/web']],
  ['diff -2h -1h pod/a pod/b', ['pod/a', 'pod/b']],
])('skein %s selects %j', async (line, objects) => {
  const [name, ...words] = line.split(' ')
  const { of } = name === 'log' ? log : diff
  const command = new Command().exitOverride()
  of.declare(command)
  command.parse(words, { from: 'user' })
  const requests: unknown[] = []
  const history = {
    log: (request: unknown) => requests.push(request) && { operations: [] },
    diff: (request: unknown) => requests.push(request) && [],
  }
  await of.run(command.opts(), command.args, { log: silentLogger } as never, history as never)
  expect(requests).toMatchObject([{ objects }])
})

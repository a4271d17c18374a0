import { expect, test } from 'bun:test'
import { readEnvFileVariable } from './env-file.ts'

const text = `# written by an init container
\tA='one' # and more

B='two
 lines, $A = #2'
C= 'spaced'
D=''
`

test.each([
  ['A', 'one'],
  ['B', 'two\n lines, $A = #2'],
  ['C', undefined],
  ['D', undefined],
  ['E', undefined],
])('the value of %s is %j', (name, value) => {
  expect(readEnvFileVariable(text, name)).toBe(value as string)
  expect(readEnvFileVariable(text.replaceAll('\n', '\r\n'), name)).toBe(value as string)
})

test.each(['A', "A ='1'", "='1'", 'A=1', 'A="1"', "A='1", "A='1'2", "A='1''2'", 'A='])('%j is refused', (line) => {
  expect(() => readEnvFileVariable(`X='1'\n${line}\n`, 'B')).toThrow('at line 2')
  expect(readEnvFileVariable(`X='1'\n${line}\n`, 'X')).toBe('1')
})

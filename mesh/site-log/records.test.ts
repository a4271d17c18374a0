import { expect, test } from 'bun:test'
import { maxKindBytes, Records } from './records.ts'

test('changes apply together, and only to the versions that the writer saw', () => {
  const [a, b] = [
    { key: 'a', value: 1, version: 5 },
    { key: 'b', value: 2, version: 5 },
  ]
  const records = new Records([a, b])
  for (const version of [0, 4, 6])
    expect(
      records.apply(
        [
          { ...a, value: null },
          { key: 'b', version },
        ],
        6,
      )?.code,
    ).toBe('PreconditionFailed')
  expect(records.list('a')).toEqual([a])
  records.apply(
    [
      { ...a, value: null },
      { key: 'b', version: 5 },
      { key: 'c', version: 0, value: false },
    ],
    7,
  )
  expect(records.list()).toEqual([b, { key: 'c', version: 7, value: false }])
})

/** Each record counts with its key, its JSON and 64 bytes. */
const sized = (key: string, bytes: number, version = 0) => ({
  key,
  version,
  value: 'x'.repeat(bytes - 66 - key.length),
})

test('a full kind of records cannot grow, and a deletion makes room', () => {
  const records = new Records([sized('a/1', maxKindBytes - 100, 1), sized('a/2', 200, 1)])
  const outcomes = [
    [sized('a/2', 200, 1), sized('b/1', 100)],
    [{ key: 'a/2', version: 1 }, sized('a/3', 100)],
    [{ key: 'a/2', version: 1, value: null }],
    [sized('a/3', 101)],
    [sized('a/3', 100)],
  ].map((changes) => records.apply(changes, 1)?.code ?? 'stored')
  expect(outcomes).toEqual(['stored', 'TooLarge', 'stored', 'TooLarge', 'stored'])
})

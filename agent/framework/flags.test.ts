import { expect, test } from 'bun:test'
import {
  anyText,
  eachOrCommas,
  flag,
  flagGroup,
  listFlag,
  mergeFlags,
  OptionError,
  oneOf,
  switchFlag,
  wholeNumber,
} from './flags.ts'

const flags = flagGroup({
  maxBytes: flag('--cache-max-size <megabytes>', { help: 'size', default: '20', parse: wholeNumber(1, 1e6) }),
  name: flag('--cache-name <name>', { help: 'name', defaultHelp: 'the host name', parse: anyText }),
  kinds: listFlag('--cache <kind...>', { help: 'kinds', default: [], parse: eachOrCommas(oneOf('Image', 'Chart')) }),
  isShared: switchFlag('--share-cache', { help: 'share' }),
})

test('one declaration gives the help, the default and the typed value', () => {
  expect(flags.declarations.map(({ help }) => help)).toEqual([
    'size (default: 20)',
    'name (default: the host name)',
    'kinds',
    'share',
  ])
  expect(flags.parse({})).toStrictEqual({ maxBytes: 20e6, kinds: [], isShared: false })
  expect(flags.parse({ cacheMaxSize: '3', cacheName: 'a', cache: ['image,chart'], shareCache: true })).toEqual({
    maxBytes: 3e6,
    name: 'a',
    kinds: ['Image', 'Chart'],
    isShared: true,
  })
})

test('whatever a parser or a combination throws is an OptionError', () => {
  expect(() => flags.parse({ cache: ['image', 'pod'] })).toThrow(
    new OptionError('--cache pod: expected Image or Chart'),
  )
  const failing = flagGroup({ flags }, () => {
    throw new RangeError('--cache needs --share-cache')
  })
  expect(() => failing.parse({})).toThrow(OptionError)
})

test('two features cannot declare the same flag or the same option', () => {
  const other = (usage: string) => flagGroup({ maxBytes: flag(usage, { help: '', default: '1', parse: anyText }) })
  expect(() => mergeFlags([flags, other('--cache <what>')])).toThrow('--cache is declared by two')
  expect(() => mergeFlags([flags, other('--other <what>')]).parse({})).toThrow('maxBytes is declared by two')
})

import { expect, test } from 'bun:test'
import { dnsFrontends, type FallbackDns } from './dns-fallback.ts'

const own = { address: '10.44.0.1', port: 28453 }
const dns = { serviceAddress: '10.43.0.10', own, canSeeListeners: true }
const other = (number: number, over: Partial<FallbackDns> = {}): FallbackDns => ({
  address: `10.44.0.${number}`,
  port: 28453,
  isReady: true,
  isReachedByKernel: true,
  ...over,
})
const standInsOf = (others: FallbackDns[]) =>
  dnsFrontends(dns, others).map(({ protocol, endpoints }) => [
    protocol,
    ...endpoints.map(({ address, port }) => `${address}:${port}`),
  ])

test('ready nodes that the kernel reaches by itself, three at most', () => {
  const others = [other(5), other(2, { isReady: false }), other(3, { isReachedByKernel: false }), other(9), other(7)]
  const three = ['10.44.0.5:28453', '10.44.0.7:28453', '10.44.0.8:28453']
  expect(standInsOf([...others, other(8)])).toEqual([
    ['udp', ...three],
    ['tcp', ...three],
  ])
})

test('without any: frontends all the same, which leave questions unanswered', () => {
  expect(standInsOf([])).toEqual([['udp'], ['tcp']])
  expect(dnsFrontends(dns, []).every((frontend) => frontend.own === own)).toBe(true)
})

test('a kernel that cannot tell who listens has none', () => {
  const [frontend] = dnsFrontends({ ...dns, canSeeListeners: false }, [other(5)])
  expect(frontend).toMatchObject({ address: '10.43.0.10', endpoints: [own] })
  expect(frontend!.own).toBeUndefined()
})

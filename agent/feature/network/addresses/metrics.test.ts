import { expect, test } from 'bun:test'
import { AddressMetrics, maxLabelledAddresses } from './metrics.ts'
import type { AddressState } from './shared/address-state.ts'

function observe(count: number) {
  let states: AddressState[] = []
  let changed = () => {}
  const metrics = new AddressMetrics({
    list: () => states,
    onChange(listener) {
      changed = listener
      return () => {}
    },
  })
  const heldBy = (holder: string | undefined) => {
    states = Array.from({ length: count }, (_, index) => {
      const name = `web-${index}`
      const about = { id: name, kind: 'Service', namespace: 'shop', name, address: `10.0.${index >> 8}.${index & 255}` }
      return { ...about, state: holder ? 'serving' : 'down', holder, observer: 'n1', sinceMs: 0 }
    })
    changed()
  }
  return { metrics, heldBy }
}

test('a move counts once, also across a time without a holder', () => {
  const { metrics, heldBy } = observe(1)
  for (const holder of ['n2', 'n2', undefined, 'n2', undefined, 'n1']) heldBy(holder)
  expect(metrics.samples()).toMatchObject([
    { name: 'skein_address_state', labels: { name: 'web-0', state: 'serving' }, value: 1 },
    { name: 'skein_address_held', labels: { address: '10.0.0.0' }, value: 1 },
    { name: 'skein_address_moves_total', value: 1 },
  ])
})

test('addresses beyond the limit are summed', () => {
  const { metrics, heldBy } = observe(maxLabelledAddresses + 3)
  for (const holder of ['n2', 'n1']) heldBy(holder)
  const others = metrics.samples().filter(({ labels }) => [labels!.kind, labels!.address].includes('other'))
  expect(others.map(({ value }) => value)).toEqual([3, 3, 3])
  expect(metrics.samples()).toHaveLength(3 * (maxLabelledAddresses + 1))
})

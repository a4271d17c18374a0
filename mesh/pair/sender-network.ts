/** What a sender's limit applies to: its IPv4 address, or its IPv6 /64, in which one host can use any address. */
export function senderNetwork(address: string): string {
  const plain = address.split('%')[0]!
  if (plain.includes('.')) return plain
  const [head = [], tail = []] = plain.split('::').map((half) => half.split(':').filter(Boolean))
  return [...head, ...Array(8 - head.length - tail.length).fill('0'), ...tail].slice(0, 4).join(':')
}

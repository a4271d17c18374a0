const label = /^[a-z0-9_]([-a-z0-9_]*[a-z0-9])?$/

/** A DNS name in lower case without its last dot. One that ends in a number is an address, or a mistyped one. */
export const isHostName = (text: string): boolean =>
  text.length <= 253 &&
  text.split('.').every((part) => part.length <= 63 && label.test(part)) &&
  !/(^|\.)\d+$/.test(text)

/** A name as people and clients write it, as it is compared. */
export const plainName = (text: string): string => text.toLowerCase().replace(/\.$/, '')

/** `host`, `host:port`, `[fd00::1]:port` or `fd00::1`. Undefined where the port is none; the host is not looked at. */
export function splitPort(text: string, defaultPort: number): { host: string; port: number } | undefined {
  const [, inBrackets, plain, portText] = /^(?:\[(.+)\]|([^:]+))(?::(\d{1,5}))?$/.exec(text) ?? []
  const port = Number(portText ?? defaultPort)
  return port >= 1 && port <= 65_535 ? { host: inBrackets ?? plain ?? text, port } : undefined
}

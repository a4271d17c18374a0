const { copy } = Buffer.prototype

/**
 * A part of these bytes, by itself. Not a view: for that JavaScriptCore (Bun 1.5.0) makes an ArrayBuffer for every small array, each
 * looked at by the collector's longest pause; and a view keeps all of the bytes alive. Quicker than `slice` of a Buffer.
 */
export function copyOf(bytes: Uint8Array, start: number, end = bytes.byteLength): Uint8Array {
  const part = new Uint8Array(end - start)
  copy.call(bytes, part, 0, start, end)
  return part
}

/** The nonce that the Content Security Policy requires on style sheets created by scripts. */
export const styleNonce = document.querySelector<HTMLLinkElement>('link[rel=stylesheet]')!.nonce ?? ''

/**
 * xterm 6.0 writes style sheets without a nonce, some of them past its `documentOverride`, and colours as style
 * attributes. Both are put into forms that the policy allows, so that it needs no 'unsafe-inline'.
 */
export function allowTerminalStyles(): void {
  const create = document.createElement.bind(document)
  document.createElement = (name: string, options?: ElementCreationOptions) => {
    const element = create(name, options)
    if (name === 'style') element.nonce = styleNonce
    return element
  }
  HTMLSpanElement.prototype.setAttribute = function (name, value) {
    if (name === 'style') this.style.cssText = value
    else Element.prototype.setAttribute.call(this, name, value)
  }
}

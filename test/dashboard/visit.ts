import { join } from 'node:path'
import axe from 'axe-core'
import type { Browser, BrowserContextOptions, Page, Request } from 'playwright-core'
import type { OpenedDashboard } from '../../agent/feature/operations/dashboard/rpc.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

export const phone = { viewport: { width: 375, height: 740 }, isMobile: true, hasTouch: true }

export async function pageLink(server: Server, ...flags: string[]): Promise<string> {
  return (JSON.parse(await server.ask('dashboard', '--output', 'json', ...flags)) as OpenedDashboard).links[0]!
}

/** One person at the page, in a browser profile of their own. */
export class Visit {
  /** Errors of scripts, breaches of the policy, and requests to anybody else. */
  readonly complaints: string[] = []
  readonly #pending = new Set<Request>()

  private constructor(
    readonly page: Page,
    readonly origin: string,
  ) {
    page.on('request', (request) => this.#pending.add(request))
    page.on('requestfinished', (request) => this.#pending.delete(request))
    page.on('requestfailed', (request) => this.#pending.delete(request))
    page.on('pageerror', (error) => this.complaints.push(error.stack ?? error.message))
    page.on('console', (line) => /Content Security|Trusted/.test(line.text()) && this.complaints.push(line.text()))
    page.on('request', (request) => request.url().startsWith(`${origin}/`) || this.complaints.push(request.url()))
  }

  static async open(browser: Browser, link: string, options: BrowserContextOptions = {}): Promise<Visit> {
    // The certificate is that of the lab's own cluster.
    const context = await browser.newContext({
      viewport: { width: 1280, height: 800 },
      ignoreHTTPSErrors: true,
      ...options,
    })
    context.setDefaultTimeout(60_000)
    const visit = new Visit(await context.newPage(), new URL(link).origin)
    await visit.page.goto(link)
    await visit.page.locator('h1').waitFor()
    return visit
  }

  async go(route: string): Promise<void> {
    await this.page.goto(`${this.origin}/#/${route}`)
  }

  /** Waits until the view has loaded, and returns the errors that it shows. */
  async errors(): Promise<string[]> {
    // Preact starts a component's requests after the next frame.
    const painted = 'new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(done))))'
    await until(`${this.page.url()} has loaded`, async () => {
      await this.page.evaluate(painted)
      return this.#pending.size === 0 && (await this.page.getByText('Loading…').count()) === 0
    })
    return this.page.getByRole('alert').allTextContents()
  }

  /** The routes that these links lead to. */
  routes(selector: string): Promise<string[]> {
    return this.page.evaluate(`[...document.querySelectorAll('${selector}')].map((link) => link.hash.slice(2))`)
  }

  /** Opens all sections of the navigation, and returns the routes of its entries. */
  async navigation(): Promise<string[]> {
    await this.errors()
    const closed = this.page.locator('.sections button[aria-expanded=false]')
    while ((await closed.count()) > 0) await closed.first().click()
    await this.errors()
    return this.routes('nav.side a')
  }

  /** Fills the open dialog's fields, by their labels. */
  async fill(values: Record<string, string>): Promise<void> {
    for (const [label, value] of Object.entries(values)) await this.page.locator('dialog').getByLabel(label).fill(value)
  }

  /** Finds accessibility problems and cut-off buttons, at desktop and phone width. Saves pictures in $SKEIN_SCREENSHOTS. */
  async inspect(name: string): Promise<string[]> {
    const isCutOff = `[...document.querySelectorAll('html, main, dialog, td:has(.button)')].some((box) => box.scrollWidth > box.clientWidth)`
    const found: string[] = []
    for (const size of [phone.viewport, this.page.viewportSize()!]) {
      await this.page.setViewportSize(size)
      found.push(...(await this.barriers()))
      if (await this.page.evaluate(isCutOff)) found.push(`${name} is cut off at ${size.width} px`)
      const folder = process.env.SKEIN_SCREENSHOTS
      if (folder) await this.page.screenshot({ path: join(folder, `${name}-${size.width}.png`) })
    }
    return found
  }

  sees(text: string | RegExp, within = 'body'): Promise<void> {
    return this.page
      .locator(within)
      .getByText(text)
      .filter({ visible: true })
      .first()
      .waitFor()
      .catch(async (cause) => {
        throw new Error(
          `${text} is not in ${within}; the page says:\n${await this.page.locator('main, dialog').allTextContents()}`,
          {
            cause,
          },
        )
      })
  }

  /** A script that resolves in the frame that shows it, with the milliseconds since the page was asked for. */
  static drawing(selector: string): string {
    return `new Promise(function look(resolve) {
      requestAnimationFrame(() => document.querySelector('${selector}') ? resolve(performance.now()) : look(resolve))
    })`
  }

  /** For figures: `sees` looks less often. */
  drawn(selector: string): Promise<number> {
    return this.page.evaluate(Visit.drawing(selector))
  }

  click(name: string, within = 'body'): Promise<void> {
    return this.page.locator(within).getByRole('button', { name, exact: true }).click()
  }

  /** Says yes to the open dialog, and waits until it is done. */
  async confirm(verb: string): Promise<void> {
    await this.click(verb, 'dialog')
    await this.page
      .locator('dialog')
      .waitFor({ state: 'detached' })
      .catch(async (cause) => {
        throw new Error(`the dialog stays open: ${await this.page.textContent('dialog')}`, { cause })
      })
  }

  /** Types over the first line of the editor that has this text. */
  async retype(old: string, text: string): Promise<void> {
    await this.page.locator('.cm-line', { hasText: old }).first().click()
    await this.keys('End', 'Shift+Home')
    await this.page.keyboard.insertText(text)
  }

  async keys(...keys: string[]): Promise<void> {
    for (const key of keys) await this.page.keyboard.press(key)
  }

  focusedText(): Promise<string> {
    return this.page.evaluate('document.activeElement.ariaLabel ?? document.activeElement.textContent')
  }

  async tabTo(text: string, key = 'Tab'): Promise<void> {
    for (let presses = 0; presses < 60; presses++) {
      await this.keys(key)
      if ((await this.focusedText()).startsWith(text)) return
    }
    throw new Error(`${key} does not reach ${text}`)
  }

  /** All that axe finds, of whatever weight. */
  async barriers(): Promise<string[]> {
    if (!(await this.page.evaluate('"axe" in window'))) await this.page.evaluate(axe.source)
    const found = await this.page.evaluate<axe.Result[]>('axe.run({ preload: false }).then((all) => all.violations)')
    return found.map(({ id, impact, nodes }) => `${this.page.url()}: ${impact} ${id} at ${nodes[0]!.html}`)
  }

  close(): Promise<void> {
    return this.page.context().close()
  }
}

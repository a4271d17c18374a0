// Creates ConfigMaps in concurrent bursts until it is killed, and prints the name of each that is acknowledged. Each has its name as its value.
// Arguments: kubeconfig, prefix of the names, and optionally the size of a burst.
const [kubeconfig, prefix, size = '8'] = process.argv.slice(2) as [string, string, string?]
const text = await Bun.file(kubeconfig).text()
const field = (key: string): string => new RegExp(`${key}: *"?([^"\\s]+)`).exec(text)![1]!
const [ca, cert, key] = ['certificate-authority', 'client-certificate', 'client-key'].map((name) =>
  atob(field(`${name}-data`)),
)
const url = `${field('server')}/api/v1/namespaces/default/configmaps`
const request = { method: 'POST', headers: { 'content-type': 'application/json' }, tls: { ca, cert, key } }

async function create(name: string): Promise<void> {
  const response = await fetch(url, { ...request, body: JSON.stringify({ metadata: { name }, data: { name } }) })
  if (response.status === 201) console.log(name)
  await response.arrayBuffer()
}

for (let burst = 0; ; burst++) {
  // Requests fail while the server is off.
  await Promise.allSettled(Array.from({ length: Number(size) }, (_, index) => create(`${prefix}-${burst}-${index}`)))
  await Bun.sleep(20)
}

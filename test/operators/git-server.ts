/** Serves the Git repositories in a folder over HTTP, by running Git's CGI program. Arguments: address, port, folder. */
const [hostname, port, folder] = Bun.argv.slice(2)

Bun.serve({
  hostname,
  port,
  async fetch(request) {
    const { pathname, search } = new URL(request.url)
    const { stdout } = Bun.spawnSync(['git', 'http-backend'], {
      stdin: await request.bytes(),
      env: {
        PATH: process.env.PATH,
        GIT_PROJECT_ROOT: folder,
        GIT_HTTP_EXPORT_ALL: '1',
        REQUEST_METHOD: request.method,
        PATH_INFO: pathname,
        QUERY_STRING: search.slice(1),
        CONTENT_TYPE: request.headers.get('content-type') ?? '',
      },
    })
    const end = stdout.indexOf('\r\n\r\n')
    const lines = stdout.toString('latin1', 0, end).split('\r\n')
    const { Status = '200', ...headers } = Object.fromEntries(lines.map((line) => line.split(': ')))
    return new Response(stdout.subarray(end + 4), { status: Number.parseInt(Status, 10), headers })
  },
})

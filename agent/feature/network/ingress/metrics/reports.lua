-- Reports the table of counts when the agent asks, and once more before the process exits. A retired process listens at
-- no socket, so each process connects to the agent. Lua cannot read arrays of counters, so it asks its own command line.
if core.thread ~= 1 then return end

local own_socket = os.getenv('ADMIN_SOCKET')
-- HAProxy's longest timeout is 24 days.
local timeout_seconds = 2000000
local cli, agent, is_busy, is_finished
-- By key, the counters as they were last reported.
local reported = {}

local function connect(name)
  local socket = core.tcp()
  socket:settimeout(timeout_seconds)
  if socket:connect('unix@/' .. name) then return socket end
  socket:close()
end

-- Returns the lines of the response, or nil.
local function command(text)
  local lines = {}
  local line = cli and cli:send(text .. '\n') and cli:receive('*l')
  while line and line ~= '' and line ~= '> ' do
    lines[#lines + 1] = line
    line = cli:receive('*l')
  end
  if line then return lines end
  if cli then cli:close() end
  cli = nil
end

local function open_cli()
  cli = connect(own_socket)
  command('prompt')
  command('set timeout cli ' .. timeout_seconds)
end

-- A line for each key: the open connections, and how much each counter has grown. An empty line ends the report.
local function report(socket)
  local entries = command('show table counts/routes')
  if not entries then return end
  local lines, current = {}, {}
  for _, entry in ipairs(entries) do
    local key, open = entry:match(' key=(%w+) .* conn_cur=(%d+)')
    if key then
      local fields, before, values = { key, open }, reported[key] or {}, {}
      for digits in entry:gmatch(' gpc%d+=(%d+)') do
        values[#values + 1] = tonumber(digits)
        -- The counters have 32 bits, and wrap around.
        fields[#fields + 1] = (values[#values] - (before[#values] or 0)) & 0xffffffff
      end
      current[key], lines[#lines + 1] = values, table.concat(fields, ' ') .. '\n'
    end
  end
  if not socket:send(table.concat(lines) .. '\n') then return end
  reported = current
  return true
end

-- Both tasks use both sockets. An error must not end a task, or the process would never exit.
local function exclusively(work, argument)
  while is_busy do core.msleep(10) end
  is_busy = true
  local is_ok, result = pcall(work, argument)
  is_busy = false
  return is_ok and result
end

core.register_task(function()
  while not is_finished do
    agent = connect('counts.sock')
    -- After a failed report the connection is closed, so that the agent does not wait for it.
    while agent and not is_finished and agent:receive('*l') and exclusively(report, agent) do end
    if agent then agent:close() end
    agent = nil
    core.sleep(1)
  end
end)

-- The two connections keep a retired process alive, so they are closed after its last client's.
core.register_task(function()
  local seconds = 0
  repeat
    if not cli then exclusively(open_cli) end
    core.sleep(1)
    seconds = seconds + 1
    -- A retired process could not open its command line again after the timeout.
    if seconds % 86400 == 0 then exclusively(command, 'show version') end
    local info = core.get_info()
  until info.Stopping == 1 and info.CurrConns == 0
  is_finished = true
  exclusively(function()
    local last = connect('counts.sock')
    if not last then return end
    last:settimeout(10)
    pcall(report, last)
    last:close()
  end)
  if cli then cli:close() end
  if agent then agent:close() end
end)

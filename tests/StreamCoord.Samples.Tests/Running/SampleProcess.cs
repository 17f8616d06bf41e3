using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.TestSupport;

namespace StreamCoord.Samples.Tests.Running;

/// <summary>A sample in a separate process. Owns the process and kills it by id when disposed.</summary>
internal sealed class SampleProcess : IAsyncDisposable
{
    private static int _lastPort = 20_000 + (Environment.ProcessId * 10 % 10_000);

    private readonly List<string> _lines = [];
    private readonly Process _process;

    /// <summary>Starts the sample without waiting for it.</summary>
    /// <param name="name">Its project.</param>
    /// <param name="arguments">Its command line.</param>
    public SampleProcess(string name, params string[] arguments)
    {
        string assembly = RepositoryFiles.PathOf(
            Path.Combine(["src", "Samples", name, .. AppContext.BaseDirectory.TrimEnd('/').Split('/')[^3..], $"{name}.dll"])
        );
        _process = new Process
        {
            StartInfo = new ProcessStartInfo(Environment.ProcessPath!, [assembly, .. arguments])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                // A host watches everything below this directory for changes of its configuration.
                WorkingDirectory = AppContext.BaseDirectory,
            },
        };
        _process.OutputDataReceived += Add;
        _process.ErrorDataReceived += Add;
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>The output lines so far.</summary>
    public string[] Lines
    {
        get
        {
            lock (_lines)
            {
                return [.. _lines];
            }
        }
    }

    /// <summary>
    /// Finds a port for a sample silo. It is below the ephemeral range (32,768 and up), so the system does not assign it in the meantime.
    /// Each test process starts at a different port.
    /// </summary>
    public static int FreePort()
    {
        while (true)
        {
            int port = Interlocked.Increment(ref _lastPort);
            try
            {
                using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                probe.Bind(new IPEndPoint(IPAddress.Loopback, port));
                return port;
            }
            catch (SocketException failure) when (failure.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                // Try the next port.
            }
        }
    }

    /// <summary>Waits for the given number of output lines.</summary>
    public async Task<string[]> TakeLinesAsync(int count)
    {
        await Poll.UntilAsync(() => Lines.Length >= count || _process.HasExited);
        return Lines;
    }

    /// <summary>Waits for the process to exit and returns its exit code.</summary>
    public async Task<int> AwaitEndAsync()
    {
        await _process.WaitForExitAsync(TestContext.Current.CancellationToken).WaitAsync(ConsumerReads.Limit);
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill(entireProcessTree: true);
            await _process.WaitForExitAsync().WaitAsync(ConsumerReads.Limit);
        }
        _process.Dispose();
    }

    private void Add(object sender, DataReceivedEventArgs written)
    {
        if (written.Data is { } line)
        {
            lock (_lines)
            {
                _lines.Add(line);
            }
        }
    }
}

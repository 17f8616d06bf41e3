using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Machine;

/// <summary>
/// Any server that a bash command runs in the foreground. Owns its processes and its data directory, and removes both when it is disposed
/// or the benchmark is interrupted. Not thread-safe.
/// </summary>
internal sealed partial class ServerProcess : IDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(60);
    private static readonly string[] PortPlaceholders = ["{port}", "{port2}", "{port3}"];
    private static readonly string[] SiloListeners = ["Http:", "Kafka:", "ZooKeeper:", "Orleans:Silo", "Orleans:Gateway"];

    private readonly TemporaryDirectory _directory = new();
    private readonly PosixSignalRegistration[] _signals;
    private readonly string _command;
    private Process? _process;

    // Set by the signal handler. The main thread then fails on the killed server, or on the next start, and cleans up.
    private static volatile bool _isInterrupted;

    /// <param name="command">A command with placeholders, or <c>[VARIABLE=VALUE ...] SILO.dll [OPTION ...]</c>.</param>
    /// <param name="protocol">The silo listener that gets {port}: Kafka or ZooKeeper.</param>
    public ServerProcess(string command, string protocol)
    {
        DataDirectory = Directory.CreateDirectory(_directory.Combine("data")).FullName;
        int[] ports = FindFreePorts();
        (Endpoint, SecondEndpoint) = ($"127.0.0.1:{ports[0]}", $"127.0.0.1:{ports[1]}");
        _command = ExpandSilo(command, protocol).Replace("{data}", DataDirectory, StringComparison.Ordinal);
        foreach ((string placeholder, int port) in PortPlaceholders.Zip(ports))
        {
            _command = _command.Replace(placeholder, $"{port}", StringComparison.Ordinal);
        }
        _signals =
        [
            .. new[] { PosixSignal.SIGINT, PosixSignal.SIGTERM }.Select(signal => PosixSignalRegistration.Create(signal, Interrupt)),
        ];
    }

    public string Endpoint { get; }

    /// <summary>The address of <c>{port2}</c>.</summary>
    public string SecondEndpoint { get; }

    public string DataDirectory { get; }

    public ProcessTree Tree => new(_process!.Id);

    /// <summary>Starts the server, after kill -9 if it is running. Returns the time until a request to its endpoint succeeds.</summary>
    public TimeSpan Start(Action<string> request)
    {
        Kill();
        using Process? previous = _process;
        string output = _directory.Combine("output");
        var clock = Stopwatch.StartNew();
        _process = Process.Start("bash", ["-c", $"exec >'{output}' 2>&1 </dev/null; {_command}"]);
        while (!_isInterrupted)
        {
            try
            {
                request(Endpoint);
                return clock.Elapsed;
            }
            catch (Exception failure) when (failure is SocketException or IOException or InvalidOperationException)
            {
                if (_process.WaitForExit(milliseconds: 10) || clock.Elapsed > StartLimit)
                {
                    string lastLines = string.Join('\n', File.ReadLines(output).TakeLast(20));
                    throw new InvalidOperationException($"The server did not start: {_command}\n{lastLines}", failure);
                }
            }
        }
        throw new OperationCanceledException();
    }

    /// <summary>Sends SIGTERM and waits for the exit.</summary>
    public void Stop()
    {
        ProcessSignals.Terminate(_process!.Id);
        _process.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        _directory.Dispose();
        BareDisk.FlushAll();
        Array.ForEach(_signals, signal => signal.Dispose());
        _process?.Dispose();
    }

    private void Kill()
    {
        _process?.Kill(entireProcessTree: true);
        _process?.WaitForExit();
    }

    private void Interrupt(PosixSignalContext context)
    {
        context.Cancel = _isInterrupted = true;
        _process?.Kill(entireProcessTree: true);
    }

    private static string ExpandSilo(string command, string protocol)
    {
        IEnumerable<string> listeners = SiloListeners.Select(listener =>
            $"--StreamCoord:{listener}Endpoint=127.0.0.1:{(listener == $"{protocol}:" ? "{port}" : "0")}"
        );
        return SiloShorthand()
            .Replace(command, "${variables}exec dotnet ${silo} --StreamCoord:DataDirectory='{data}' " + string.Join(' ', listeners));
    }

    // Holds all ports at once, so that they differ.
    private static int[] FindFreePorts()
    {
        TcpListener[] listeners = [.. PortPlaceholders.Select(_ => new TcpListener(IPAddress.Loopback, 0))];
        Array.ForEach(listeners, listener => listener.Start());
        int[] ports = [.. listeners.Select(listener => ((IPEndPoint)listener.LocalEndpoint).Port)];
        Array.ForEach(listeners, listener => listener.Dispose());
        return ports;
    }

    [GeneratedRegex(@"^(?<variables>(?>(\w+=\S*\s+)*))(?<silo>\S+\.dll|'[^']+\.dll')(?=\s|$)")]
    private static partial Regex SiloShorthand();
}

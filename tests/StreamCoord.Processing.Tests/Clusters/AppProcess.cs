using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.TestingHost;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Processing.Tests.Clusters;

/// <summary>
/// An application in a separate process that tests can kill and pause. It copies numbers and counts them by their value modulo
/// <see cref="Divisor"/>. Owns the process and kills it by id when disposed. The process also exits with the test process.
/// </summary>
internal sealed class AppProcess : IAsyncDisposable
{
    /// <summary>The first command-line argument, followed by the gateway and cluster id.</summary>
    public const string Command = "app";

    public const string Numbers = "numbers";
    public const string Copies = "copies";
    public const string Counts = "counts";
    public const int Divisor = 7;

    private readonly Process _process;
    private readonly StringBuilder _output = new();

    /// <summary>Starts the process without waiting for it.</summary>
    public AppProcess(string gateway, string clusterId)
    {
        var start = new ProcessStartInfo("dotnet", [typeof(AppProcess).Assembly.Location, Command, gateway, clusterId])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) =>
        {
            lock (_output)
            {
                _output.AppendLine(line.Data);
            }
        };
        _process.BeginOutputReadLine();
    }

    /// <summary>The process's log output.</summary>
    public string Output
    {
        get
        {
            lock (_output)
            {
                return _output.ToString();
            }
        }
    }

    /// <summary>The process's entry point.</summary>
    public static async Task<int> RunAsync(string gateway, string clusterId)
    {
        var builder = new TopologyBuilder();
        KStream<string, string> numbers = builder.Stream<string, string>(Numbers);
        numbers.To(Copies);
        numbers.GroupBy((_, number) => $"{int.Parse(number) % Divisor}").Count("by-rest").To(Counts);
        await using InProcessTestCluster app = await AppCluster.StartAsync(gateway, clusterId, silos: 1, services =>
            services
                .AddLogging(logging =>
                    logging
                        .AddSimpleConsole(line => line.SingleLine = true)
                        .SetMinimumLevel(LogLevel.Warning)
                        .AddFilter("StreamCoord", LogLevel.Information)
                )
                .AddStreamCoordProcessing("faulty", builder.Build())
        );
        await Console.In.ReadLineAsync();
        await app.StopAllSilosAsync();
        return 0;
    }

    /// <summary>Pauses the process. Its connections stay open.</summary>
    public void Pause() => ProcessSignals.Pause(_process.Id);

    /// <summary>Resumes the process.</summary>
    public void Resume() => ProcessSignals.Resume(_process.Id);

    /// <summary>Stops the process gracefully.</summary>
    public async Task StopAsync()
    {
        _process.StandardInput.Close();
        await _process.WaitForExitAsync().WaitAsync(ConsumerReads.Limit);
    }

    /// <summary>Sends SIGKILL if the process is still running.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            ProcessSignals.Kill(_process.Id);
            await _process.WaitForExitAsync().WaitAsync(ConsumerReads.Limit);
        }
        _process.Dispose();
    }
}

using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using SensorAlerts;
using StreamCoord.Problems;
using StreamCoord.Processing;
using StreamCoord.Server;

namespace StreamCoord.Cli.Demo;

/// <summary><c>streamcoord demo</c>: a silo in a temporary directory, with the samples at work.</summary>
internal static class DemoCommand
{
    public const string Name = "demo";

    private const int HttpPort = 8080;

    private static readonly Option<bool> FreePorts = new("--free-ports")
    {
        Description = "Use free ports, as it does if one of the usual ports is taken.",
    };

    private static readonly (string Option, int Port)[] UsualPorts =
    [
        ("Http:Endpoint", HttpPort),
        ("Kafka:Endpoint", 9092),
        ("ZooKeeper:Endpoint", 2181),
        ("Orleans:GatewayEndpoint", 30000),
    ];

    public static Command Create() => new(Name, "Run a throwaway silo with sensors, a work queue and a leader election.") { FreePorts };

    public static async Task<int> RunAsync(Invocation call)
    {
        // Closing the terminal deletes the data too.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Stop);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
        {
            signal.Cancel = true;
            stop.Cancel();
        });
        try
        {
            await ShowAsync(call with { Stop = stop.Token });
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // This is how it ends.
        }
        return ExitCodes.Done;
    }

    private static async Task ShowAsync(Invocation call)
    {
        // The processor starts with the silo, and reports its topics as missing until the apps have created them.
        bool isSetUp = false;
        await using StreamCoordServer server = await StartAsync(call, line =>
        {
            if (Volatile.Read(ref isSetUp))
            {
                ShowError(call, line);
            }
        });
        await using var apps = new DemoApps(server.Client, call.Terminal.Time);
        await apps.StartAsync(call.Stop);
        Volatile.Write(ref isSetUp, true);
        // Otherwise the commands would reach another silo.
        string url =
            server.HttpAddress.Port == HttpPort && call.Gateway.Address == server.HttpAddress
                ? ""
                : $" --url {server.HttpAddress.Authority}";
        await call.Out.WriteLineAsync(
            $"""
            The demonstration is running. Ctrl+C stops it and deletes its data.

              Console    {server.HttpAddress}
              Kafka      {server.BootstrapServers}
              ZooKeeper  {server.ZooKeeperConnectionString}

            Try these in a second terminal:

              1. Sensors report temperatures, and a stream processor raises alerts. Read the first:
                 streamcoord consume {Alerts.Topic} --from-beginning -n 1{url}
              2. One job in the queue of mails has failed. See why:
                 streamcoord queues dead {DemoApps.Mailers}{url}
              3. Three workers elect a leader, and one restarts every 30 seconds. The leader holds this lock:
                 streamcoord locks --filter election{url}
            """
        );
        CancellationToken failed = server.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(call.Stop, failed);
        try
        {
            await apps.RunAsync(ending.Token);
        }
        catch (OperationCanceledException) when (failed.IsCancellationRequested)
        {
            throw new CliException(ExitCodes.Refused, "The silo has stopped after the error above. Start the demonstration again.");
        }
    }

    private static async Task<StreamCoordServer> StartAsync(Invocation call, Action<string> log)
    {
        var options = new StreamCoordServerOptions
        {
            // Unlike a server for tests, it can undo a deletion.
            Settings = { ["Topics:Defaults"] = "streamcoord.undo.ms=86400000" },
            // Visitors write whatever they like to its topics.
            ConfigureServices = services =>
                services.AddStreamCoordProcessing("alerting", Alerts.Describe(), processing =>
                    processing.UnreadableRecords = UnreadableRecordPolicy.Skip
                ),
            Log = log,
        };
        if (!call.Value(FreePorts) && UsualPorts.All(each => IsFree(each.Port)))
        {
            Array.ForEach(UsualPorts, each => options.Settings[each.Option] = $"{IPAddress.Loopback}:{each.Port}");
        }
        else if (!call.Value(FreePorts))
        {
            await call.Terminal.Error.WriteLineAsync("Another program has one of the usual ports, so the demonstration uses free ones.");
        }
        try
        {
            return await StreamCoordServer.StartAsync(options, call.Stop);
        }
        catch (StreamCoordStartException failure)
        {
            throw new CliException(ExitCodes.Refused, $"{failure.Message}\nIf a port is taken, add {FreePorts.Name}.");
        }
    }

    // For example, the processor stops when a visitor gives its two topics different partition counts.
    private static void ShowError(Invocation call, string line)
    {
        if (line.Split(' ', 3) is ["Error:" or "Critical:", _, var message] && !call.Stop.IsCancellationRequested)
        {
            call.Terminal.Error.WriteLine(ForeignText.OneLine(message.Split('\n')[0]));
        }
    }

    private static bool IsFree(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}

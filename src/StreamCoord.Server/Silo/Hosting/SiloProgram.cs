using System.Data.Common;
using System.Net;
using System.Runtime.InteropServices;
using StreamCoord.Grains.Logging;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Storage;
using StreamCoord.Logins;
using StreamCoord.Problems;
using StreamCoord.Quorum;
using StreamCoord.Silo.Options;
using StreamCoord.Silo.Securing;

namespace StreamCoord.Silo.Hosting;

/// <summary>
/// Runs a silo as a process of its own. Everything that affects the whole process is here: signals, the umask, the garbage collector and
/// the exit code.
/// </summary>
internal sealed class SiloProgram(TextWriter output, TextWriter error)
{
    /// <summary>
    /// SIGXFSZ, which has no name in .NET. A write beyond a file-size limit (ulimit -f) must fail as on a full disk and not end the
    /// process.
    /// </summary>
    private const PosixSignal FileSizeLimitSignal = (PosixSignal)25;

    private const long SmallHeapBytes = 64 * 1024 * 1024;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    /// <summary>True for <c>streamcoord start</c>, which prints where to connect and has the tool's exit code for usage errors.</summary>
    public bool IsTool { get; init; }

    /// <summary>Null unless the process is a Windows service.</summary>
    public ISiloSupervisor? Supervisor { get; init; }

    /// <summary>Runs until a signal ends the silo, and returns the exit code.</summary>
    public async Task<int> RunAsync(string[] arguments)
    {
        if (HelpText.Find(arguments, IsTool ? "streamcoord start" : "dotnet StreamCoord.Silo.dll") is { } help)
        {
            await output.WriteLineAsync(help);
            return 0;
        }
        Dictionary<string, string?>? parsed = null;
        try
        {
            parsed = CommandLine.Parse(arguments);
            await ServeAsync(ConfigurationSources.Read(parsed));
            return 0;
        }
        catch (Exception refusal) when (refusal is StartRefusedException or DatabaseException)
        {
            // An error in the arguments quotes what to type, which must stay as it is.
            await error.WriteLineAsync(IsTool && parsed is not null ? NameFlags(refusal.Message) : refusal.Message);
            return IsTool && parsed is null ? 2 : 1;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            await error.WriteLineAsync($"The silo cannot run: {failure.Message}");
            return 1;
        }
        catch (DbException lost)
        {
            await error.WriteLineAsync(
                $"The quorum or the connection to the database was lost while the node started: {lost.Message} "
                    + "When it is available, start the node again."
            );
            return 1;
        }
    }

    private async Task ServeAsync(IConfiguration configuration)
    {
        WarmUp.Begin();
        FilePermissions.Restrict();
        HomeDirectory.Provide();
        using PosixSignalRegistration? fileSizeLimit = OperatingSystem.IsWindows()
            ? null
            : PosixSignalRegistration.Create(FileSizeLimitSignal, context => context.Cancel = true);
        await ClusterDefaults.ApplyAsync(configuration);
        SecureSettings.Apply(configuration);
        SiloOptionsSet options = ReadOptions(configuration);
        var levels = new LevelOverrides();
        using ILoggerFactory logging = LoggerFactory.Create(builder =>
        {
            builder.AddSiloConsole(configuration, levels);
            Supervisor?.AddLog(builder);
        });
        var exit = new ProcessExit(logging, error);
        using var stopLimit = new StopLimit(exit, Supervisor);
        try
        {
            await RunSiloAsync(options, configuration, logging, levels, exit, stopLimit);
        }
        catch (Exception failure) when (!stopLimit.HasServed && ProcessRestart.IsSupported && MayHeal(failure))
        {
            await Task.Delay(RetryDelay, TimeProvider.System);
            exit.Restart($"It could not join the cluster: {failure.Message}");
        }
    }

    // An operator who starts a silo is told at once that its database is unusable. Nobody is there to tell after a restart.
    private static bool MayHeal(Exception failure) =>
        failure switch
        {
            QuorumUnavailableException => true,
            DatabaseException
            or DbException
            or OrleansException
            or TimeoutException
            or StartRefusedException { MayHeal: true } when ProcessRestart.HasHappened => true,
            _ => failure.InnerException is { } cause && MayHeal(cause),
        };

    private async Task RunSiloAsync(
        SiloOptionsSet options,
        IConfiguration configuration,
        ILoggerFactory logging,
        LevelOverrides levels,
        ProcessExit exit,
        StopLimit stopLimit
    )
    {
        await using SiloResources resources = await SiloResources.OpenAsync(options, logging, CancellationToken.None);
        resources.OnFailure(failure => exit.Fail(failure.Message, failure.InnerException));

        SiloHost? running = null;
        var setup = new SiloSetup(new AlignedTimers(), builder =>
        {
            builder.Logging.AddSiloConsole(configuration, levels, () => running?.IsStopping == true);
            Supervisor?.AddLog(builder.Logging);
            builder.Services.Configure<ConsoleLifetimeOptions>(lifetime => lifetime.SuppressStatusMessages = true);
            builder.Services.AddSingleton<IFatalErrorHandler>(services => new FatalErrors(exit, services));
            builder.AddTelemetry(configuration, resources.Identity);
        }) { OwnsProcess = true };
        await using SiloHost host = running = await SiloHost.StartAsync(resources, setup, CancellationToken.None);
        await using CancellationTokenRegistration stopping = Supervisor?.Stopping.Register(host.RequestStop) ?? default;
        if (await host.TryServeAsync())
        {
            stopLimit.HasServed = true;
            stopLimit.IsLeaderless = () => resources.Store is QuorumClusterStore { Member.HasLeader: false };
            if (IsTool)
            {
                await output.WriteAsync(Welcome(host, resources));
                await output.FlushAsync();
            }
            ReleaseStartupMemory();
        }
        await host.WaitForShutdownAsync();
    }

    // The Orleans ports have no flags, so their defaults must not stop a second standalone silo on the machine.
    private SiloOptionsSet ReadOptions(IConfiguration configuration)
    {
        SiloOptionsSet options = SiloOptionsSet.Read(configuration);
        if (!IsTool || !options.Cluster.IsStandalone)
        {
            return options;
        }
        foreach ((string key, IPEndPoint endpoint) in options.Listeners.All)
        {
            if (
                key is ListenerOptions.SiloKey or ListenerOptions.GatewayKey
                && configuration[$"StreamCoord:{key}"] is null
                && !Ports.IsFree(endpoint)
            )
            {
                configuration[$"StreamCoord:{key}"] = "127.0.0.1:0";
            }
        }
        return SiloOptionsSet.Read(configuration);
    }

    private static string NameFlags(string message) =>
        Flag.All.Aggregate(message, (text, flag) => text.Replace(flag.Key, $"{flag.Key} ({flag.Name})", StringComparison.Ordinal));

    private static string Welcome(SiloHost host, SiloResources resources)
    {
        string http = host.HttpAddress.GetLeftPart(UriPartial.Authority);
        string profile = Path.Combine(resources.Directory.Path, ToolProfile.FileName);
        bool isSecure = resources.Options.Secure.IsEnabled;
        string login = isSecure ? $"\n  Login      {profile}  (the tool reads it; keep it secret)" : "";
        string url =
            isSecure ? (resources.Directory.Path == Path.GetFullPath("data") ? "" : $" --profile {ProblemKind.Escape(profile)}")
            : http == "http://127.0.0.1:8080" ? ""
            : $" --url {http}";
        return $"""

            StreamCoord is ready. Press Ctrl+C to stop it.

              Kafka      {host.Endpoints.KafkaAddress}
              ZooKeeper  {host.Endpoints.ZooKeeperAddress}
              HTTP       {http}{(resources.Options.HasConsole ? "  (open it in a browser for the console)" : "")}
              C# client  {host.Endpoints.Gateway}
              Data       {resources.Directory.Path}{login}

            Try in another terminal:

              echo hello | streamcoord produce greetings{url}
              streamcoord consume greetings --from-beginning{url}


            """;
    }

    // Most startup allocations are garbage by now, and an idle silo would keep them for hours. Skip this for a large tree: much of the heap
    // is live, and collecting would delay the first clients.
    private static void ReleaseStartupMemory()
    {
        if (GC.GetTotalMemory(forceFullCollection: false) < SmallHeapBytes)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }
    }
}

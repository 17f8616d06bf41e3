using System.Diagnostics;
using System.Runtime.InteropServices;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Conformance.Tests.Kerberos;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Silo.Kerberos;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using Ticket = (byte[] Token, StreamCoord.Security.IKerberosKey Key);

namespace StreamCoord.Benchmarks.Security;

/// <summary>
/// Measures a connected client's latency with and without 500 Kerberos logins a second on its listener, in alternating seconds. The
/// tokens are made between the measurements, because real clients make them on other machines.
/// </summary>
internal static partial class KerberosLoad
{
    private const int LoginsPerSecond = 500;
    private const int LoginThreads = 4;
    private const int Pairs = 11;
    private const int WarmUpPairs = 3;
    private const string Topic = "probe";

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var realm = new Realm();
        using var data = new TemporaryDirectory();
        await realm.StartAsync();
        GssInitiator client = await CreateClientAsync(realm);
        await using SiloProcess silo = SiloProcess.Launch(
            SiloPlace.Loopback with
            {
                Command = ["env", $"KRB5_CONFIG={realm.Configuration}"],
            },
            data.Path,
            $"--StreamCoord:Kerberos:KeytabPath={realm.Keytab}",
            "--StreamCoord:Kafka:Security=SaslPlaintext"
        );
        await silo.AwaitServingAsync(data.Path);
        using KafkaLink probe = LogIn(silo.Kafka, (await MakeTicketsAsync(client, 1))[0]);
        probe.EnsureReadyTopic(Topic);

        var results = new ResultTable();
        for (int pair = -WarmUpPairs; pair < Pairs; pair++)
        {
            ResultTable? table = pair < 0 ? null : results;
            Ticket[] tickets = await MakeTicketsAsync(client, LoginsPerSecond);
            TimeSpan before = CpuOf(silo);
            Probe(probe, "no logins", table);
            TimeSpan between = CpuOf(silo);
            Task<TimeSpan> logins = LogInAsync(silo.Kafka, tickets, Stopwatch.StartNew());
            Probe(probe, "with logins", table);
            double rate = LoginsPerSecond / (await logins).TotalSeconds;
            table?.Add("logins per second", "with logins", rate);
            table?.Add(
                "silo CPU ms per login",
                "with logins",
                (CpuOf(silo) - between - (between - before)).TotalMilliseconds / LoginsPerSecond
            );
        }
        results.Print("Another client");
        await silo.StopAsync();
    }

    private static TimeSpan CpuOf(SiloProcess silo)
    {
        using var process = Process.GetProcessById(silo.Id);
        return process.TotalProcessorTime;
    }

    private static async Task<GssInitiator> CreateClientAsync(Realm realm)
    {
        // The library does not see the variables that .NET sets.
        _ = SetVariable("KRB5_CONFIG", realm.Configuration, overwrite: 1);
        await realm.AddAsync(realm.KeytabOf("client"), "client");
        var keytab = Keytab.Parse(Convert.ToBase64String(await File.ReadAllBytesAsync(realm.KeytabOf("client"))));
        return new GssInitiator(keytab, keytab.Choose(null));
    }

    private static async Task<Ticket[]> MakeTicketsAsync(GssInitiator client, int count)
    {
        var tickets = new Ticket[count];
        for (int i = 0; i < count; i++)
        {
            tickets[i] = await client.BeginAsync("kafka", "127.0.0.1", CancellationToken.None);
        }
        return tickets;
    }

    // Produce waits for the disk, which could hide a delay. ListOffsets does not.
    private static void Probe(KafkaLink link, string column, ResultTable? table)
    {
        var frame = new ProduceFrame(Topic, ProduceFrame.Batch());
        (Latencies produces, Latencies lookups) = (new(), new());
        for (var limit = Limit.FromNow(TimeSpan.FromSeconds(1)); limit.AllowsMore(produces.Count); )
        {
            Time(produces, () => link.Produce(frame));
            Time(lookups, () => link.EndOffset(Topic));
        }
        table?.Add("Produce, p99 ms", column, produces.PercentileMs(99));
        table?.Add("ListOffsets, p99 ms", column, lookups.PercentileMs(99));

        static void Time(Latencies latencies, Action request)
        {
            Thread.Sleep(1);
            long since = Stopwatch.GetTimestamp();
            request();
            latencies.Add(Stopwatch.GetElapsedTime(since));
        }
    }

    // Spreads the logins over a second, and returns how long they took.
    private static async Task<TimeSpan> LogInAsync(string silo, Ticket[] tickets, Stopwatch watch)
    {
        TimeSpan[] ends = await Task.WhenAll(
            Enumerable
                .Range(0, LoginThreads)
                .Select(first =>
                    Task.Factory.StartNew(() => Run(first), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                )
        );
        return ends.Max();

        TimeSpan Run(int first)
        {
            for (int i = first; i < tickets.Length; i += LoginThreads)
            {
                Thread.Sleep((int)Math.Max(0, (i * 1_000 / LoginsPerSecond) - watch.ElapsedMilliseconds));
                LogIn(silo, tickets[i]).Dispose();
            }
            return watch.Elapsed;
        }
    }

    private static KafkaLink LogIn(string silo, Ticket ticket)
    {
        using IKerberosKey key = ticket.Key;
        var link = new KafkaLink(silo);
        link.Ask<ApiVersionsRequest, ApiVersionsResponse>(new(), 0);
        link.ChooseMechanism("GSSAPI");
        link.Authenticate(GssapiClient.Choose(key, link.Authenticate(ticket.Token).Span));
        return link;
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrite);
}

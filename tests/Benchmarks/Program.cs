using System.Globalization;
using BenchmarkDotNet.Running;
using StreamCoord.Benchmarks;
using StreamCoord.Benchmarks.Client;
using StreamCoord.Benchmarks.Cluster;
using StreamCoord.Benchmarks.Comparing;
using StreamCoord.Benchmarks.Disk;
using StreamCoord.Benchmarks.Grains;
using StreamCoord.Benchmarks.Groups;
using StreamCoord.Benchmarks.Growth;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Log;
using StreamCoord.Benchmarks.Processing;
using StreamCoord.Benchmarks.Security;
using StreamCoord.Benchmarks.Silo;
using StreamCoord.Benchmarks.Steady;
using StreamCoord.Benchmarks.Streams;
using StreamCoord.Benchmarks.Tables;
using StreamCoord.Benchmarks.Tiering;
using StreamCoord.Benchmarks.ZNodes;
using StreamCoord.Benchmarks.ZooKeeper;

CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
try
{
    return await RunAsync(args);
}
catch (Exception failure)
{
    // An unhandled exception could end the process before servers and data directories are disposed.
    await Console.Error.WriteLineAsync(failure is UsageException ? failure.Message : failure.ToString());
    return 1;
}

static async Task<int> RunAsync(string[] args)
{
    switch (args.FirstOrDefault())
    {
        case "log":
            await LogLoad.RunAsync(args.Length > 1 ? args[1] : Path.GetTempPath());
            return 0;
        case "grain":
            await GrainLoad.RunAsync(args.Length > 1 ? args[1] : Path.GetTempPath());
            return 0;
        case "znodes":
            await ZNodeLoad.RunAsync(args.Length > 1 ? args[1] : Path.GetTempPath());
            return 0;
        case "million" when args.Length > 1:
            await MillionLoad.RunAsync(args[1]);
            return 0;
        case "znode-import" when args.Length > 2:
            await ImportLoad.RunAsync(args[1], args[2]);
            return 0;
        case "silo" when args.Length > 1:
            await SiloLoad.RunAsync(args[1]);
            return 0;
        case "console-pages" when args.Length > 1:
            await ConsolePageLoad.RunAsync(args[1]);
            return 0;
        case "schemas" when args.Length > 1:
            await RegistryLoad.RunAsync(args[1]);
            return 0;
        case "console-api" when args.Length > 1:
            await ConsoleApiLoad.RunAsync(args[1]);
            return 0;
        case "apply" when args.Length > 1:
            await ApplyLoad.RunAsync(args[1], args.Length > 2 ? int.Parse(args[2], CultureInfo.InvariantCulture) : 1_000);
            return 0;
        case "scrape" when args.Length > 1:
            await ScrapeLoad.RunAsync(args[1], args.Length > 2 ? int.Parse(args[2], CultureInfo.InvariantCulture) : 1_000);
            return 0;
        case "queues" when args.Length > 1:
            await QueueLoad.RunAsync(args[1]);
            return 0;
        case "mirror" when args.Length > 1:
            await MirrorLoad.RunAsync(args[1]);
            return 0;
        case "tier" when args.Length > 2:
            await (
                args[2] == "large"
                    ? LargeTierLoad.RunAsync(args[1])
                    : TierLoad.RunAsync(args[1], args[2], args.Length > 3 ? int.Parse(args[3], CultureInfo.InvariantCulture) : 5)
            );
            return 0;
        case "queue-delays":
            await QueueDelays.RunAsync();
            return 0;
        case "search" when args.Length > 1:
            await SearchLoad.RunAsync(args[1]);
            return 0;
        case "balance-plan":
            PlanLoad.Run();
            return 0;
        case "streams-tasks":
            TaskAssignmentLoad.Run();
            return 0;
        case "schema-validation":
            await ValidationLoad.RunAsync();
            return 0;
        case "kerberos" when args.Length > 1:
            await KerberosLoad.RunAsync(args[1]);
            return 0;
        case "roles" when args.Length > 1:
            await RoleLoad.RunAsync(args[1]);
            return 0;
        case "test-servers":
            await TestServerLoad.RunAsync();
            return 0;
        case "compare-kafka":
            return Comparison.Run(KafkaWorkloads.Suite, args[1..]);
        case "null-kafka" when args is [_, string text] && ushort.TryParse(text, out ushort port):
            new NullServer(port).Run();
            return 0;
        case "compare-zookeeper":
            return Comparison.Run(ZooKeeperWorkloads.Suite, args[1..]);
        case "compare-cluster":
            return await ClusterComparison.RunAsync(args[1..]);
        case "kafka-tools":
            return await KafkaTools.RunAsync(args[1..]);
        case "interfaces" when args.Length > 1:
            await InterfaceLoad.RunAsync(args[1]);
            return 0;
        case "steady":
            return await SteadyComparison.RunAsync(args[1..]);
        case "disk":
            return await DiskComparison.RunAsync(args[1..]);
        case "large-silo" when args.Length > 2:
            await LargeSiloLoad.RunAsync(args[1], args[2], args[3..].Select(text => int.Parse(text, CultureInfo.InvariantCulture)));
            return 0;
        case "table-changes":
            await TableChangesLoad.RunAsync();
            return 0;
        case "bare-replicas" when args is [_, string text, string directory, string count] && ushort.TryParse(text, out ushort port):
            BareReplicas.Run(port, directory, int.Parse(count, CultureInfo.InvariantCulture));
            return 0;
        case "undo" when args.Length > 1:
            await UndoLoad.RunAsync(args[1]);
            return 0;
        case "objects" when args.Length > 1:
            await ObjectLoad.RunAsync(args[1]);
            return 0;
        case "journal" when args.Length > 1:
            await JournalLoad.RunAsync(args[1]);
            return 0;
        case "client" when args.Length > 1:
            await ClientLoad.RunAsync(args[1]);
            await ClientLoad.RunInsideAsync(args.Length > 2 ? args[2] : Path.GetTempPath());
            return 0;
        case "keys" when args.Length > 1:
            await KeyLoad.RunAsync(args[1]);
            return 0;
        case "tables" when args.Length > 1:
            await (args is [_, _, "large"] ? TableLoad.RunLargeAsync(args[1]) : TableLoad.RunAsync(args[1], args is [_, _, "avro"]));
            return 0;
        case "recipes" when args.Length > 1:
            await RecipeLoad.RunAsync(args[1]);
            return 0;
        case "grain-calls" when args.Length > 1:
            await GrainCallLoad.RunAsync(args[1]);
            return 0;
        case "streams" when args.Length > 1:
            await StreamLoad.RunAsync(args[1]);
            return 0;
        case "processing" when args.Length > 1:
            await ProcessingLoad.RunAsync(args[1]);
            return 0;
        case "cluster" when args.Length > 1:
            await ClusterLoad.RunAsync(args[1], args[2..]);
            return 0;
        case "compaction" when args.Length > 1:
            await CompactionLoad.RunAsync(args[1]);
            return 0;
        case "growth" when args.Length > 1:
            GrowthLoad.Run(args[1], args[2..]);
            return 0;
        case "micro":
            BenchmarkSwitcher.FromAssembly(typeof(LogLoad).Assembly).Run(args[1..]);
            return 0;
        default:
            await Console.Error.WriteLineAsync(
                """
                SILO is the path of a StreamCoord.Silo.dll.

                log [DIRECTORY]          log appends and reads, compared with bare writes
                grain [DIRECTORY]        appends through the partition grain, in process
                znodes [DIRECTORY]       znode creates, sets, reads and watches, in process
                million SILO             a million znodes: time, memory, restart, disk after compaction
                znode-import SILO TOOL   a million znodes from ZooKeeper's files; TOOL is a streamcoord.dll
                silo SILO                startup, memory and import over HTTP
                queues SILO              100 share consumers on one partition
                mirror SILO              a backlog, the lag, and 1,000 quiet partitions
                tier SILO PART [ROUNDS]  directory, bucket or slow-bucket: rates and latencies; large: a partition of 20 GB
                queue-delays             a million waiting records
                console-pages SILO       the first page, the idle cost and ten live pages, in Chromium
                console-api SILO         search in a million records; lists of 10,000 topics and groups
                apply TOOL [TOPICS]      a file of 1,000 or TOPICS topics, with five ACLs each
                scrape SILO [TOPICS]     /metrics with 10,000 idle partitions in 1,000 or TOPICS topics, and 1,000 groups
                search SILO              search by field in a million Avro and Protobuf records
                schemas SILO             registrations, lookups, memory and startup of the schema registry
                balance-plan             the balancer's plans for 100,000 partitions
                streams-tasks            the assignment of 10,000 tasks to a streams group's members
                schema-validation        produce with and without schema validation
                kerberos SILO            a client's latency during 500 logins a second; needs tests/install.sh --soak
                roles SILO               produce with and without 100 roles
                test-servers             startup and memory of in-process servers
                compare-kafka OPTIONS    any servers over the Kafka protocol; see its --help
                null-kafka PORT          a server for compare-kafka that stores nothing, to show the client's limit
                compare-zookeeper OPTIONS   the same over the ZooKeeper protocol
                compare-cluster OPTIONS  builds, Kafka, ZooKeeper and the machine's limit, with three replicas; see its --help
                kafka-tools OPTIONS      the same servers under Kafka's three tools for performance; see its --help
                interfaces TOOL          each everyday feature through each interface; TOOL is the program streamcoord
                steady OPTIONS           the same servers at fixed rates: CPU time, and latency from producer to consumer; see its --help
                disk OPTIONS             records and znodes beside bulk work, on a volume of Disk/clouddisk.sh; see its --help
                large-silo SILO DIRECTORY [GB ...]   a restart after kill -9 with so much data, backups, and a stop
                table-changes            the cost of one change of leader in small and large leadership tables
                compaction SILO          produce latency while 1 GB is compacted
                undo SILO                the undo of a deleted topic of 10 GB
                grain-calls SILO         the grain interfaces from a plain Orleans client, beside an empty call
                objects SILO             typed records against JSON by hand
                journal SILO             the activation of a grain with a million events
                client SILO [DIRECTORY]  produce and consume with the client library, outside and inside a silo
                keys SILO                produce with and without a key index; lookups in ten million keys; conditional writes
                tables SILO [avro|large] Iceberg tables from backlogs of Avro, JSON or large records; acknowledged to visible
                recipes SILO             locks, and watches of 10,000 sessions
                streams SILO             Orleans stream events from grain to grain
                processing SILO          windowed counts over a backlog and at 200,000 events/s
                cluster SILO [postgresql] [start|idle|latency|kill|stop|catchup|partitions|move|grow ...]   three silos
                growth SILO [partitions|wide|busy|producers|groups|watches|topic ...]   costs at three sizes; writes growth.svg
                micro [OPTIONS]          BenchmarkDotNet on the codec, for example --filter '*'
                """
            );
            return 1;
    }
}

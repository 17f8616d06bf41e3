using System.Xml.Linq;

namespace StreamCoord.Architecture.Tests;

/// <summary>Checks the references between projects. Every project must be in the table.</summary>
public sealed class ReferenceTableTests
{
    /// <summary>The allowed references of each project. Transitive references are allowed too.</summary>
    private static readonly Dictionary<string, string[]> Table = new()
    {
        ["StreamCoord.Abstractions"] = [],
        ["StreamCoord.Records"] = ["StreamCoord.Abstractions"],
        ["StreamCoord.Log"] = ["StreamCoord.Records"],
        ["StreamCoord.Sockets"] = ["StreamCoord.Abstractions"],
        ["StreamCoord.Quorum"] = ["StreamCoord.Log", "StreamCoord.Sockets"],
        ["StreamCoord.Replication"] = ["StreamCoord.Abstractions"],
        ["StreamCoord.Coordination"] = ["StreamCoord.Abstractions"],
        ["StreamCoord.Groups"] = ["StreamCoord.Abstractions"],
        ["StreamCoord.Schemas"] = ["StreamCoord.Abstractions"],
        ["StreamCoord.Security"] = ["StreamCoord.Abstractions"],
        ["StreamCoord.Tables"] = ["StreamCoord.Log", "StreamCoord.Schemas"],
        ["StreamCoord.Grains"] =
        [
            "StreamCoord.Abstractions",
            "StreamCoord.Records",
            "StreamCoord.Log",
            "StreamCoord.Quorum",
            "StreamCoord.Replication",
            "StreamCoord.Coordination",
            "StreamCoord.Groups",
            "StreamCoord.Protocol.Kafka",
            "StreamCoord.Schemas",
            "StreamCoord.Security",
            "StreamCoord.Tables",
        ],
        ["StreamCoord.Streaming"] = ["StreamCoord.Client"],
        ["StreamCoord.EventSourcing"] = ["StreamCoord.Client"],
        ["StreamCoord.Protocol.Kafka"] = ["StreamCoord.Security", "StreamCoord.Protocol.Kafka.Generator"],
        ["StreamCoord.Protocol.Kafka.Generator"] = [],
        ["StreamCoord.Protocol.ZooKeeper"] = ["StreamCoord.Abstractions"],
        ["StreamCoord.Gateway.Kafka"] = ["StreamCoord.Protocol.Kafka", "StreamCoord.Security", "StreamCoord.Sockets"],
        ["StreamCoord.Gateway.ZooKeeper"] = ["StreamCoord.Protocol.ZooKeeper", "StreamCoord.Security"],
        ["StreamCoord.Api"] = [],
        ["StreamCoord.Console"] = ["StreamCoord.Api"],
        ["StreamCoord.Gateway.Http"] =
        [
            "StreamCoord.Api",
            "StreamCoord.Client",
            "StreamCoord.Records",
            "StreamCoord.Replication",
            "StreamCoord.Schemas",
            "StreamCoord.Security",
        ],
        ["StreamCoord.Client"] = ["StreamCoord.Records"],
        ["StreamCoord.Aspire.Client"] = ["StreamCoord.Client"],
        ["StreamCoord.Aspire.Hosting"] = ["StreamCoord.Abstractions"],
        ["StreamCoord.Serializers"] = ["StreamCoord.Processing"],
        ["StreamCoord.Processing"] = ["StreamCoord.Client"],
        ["StreamCoord.Cli"] = ["StreamCoord.Processing", "StreamCoord.Protocol.ZooKeeper", "StreamCoord.Server"],
        ["StreamCoord.Silo"] = ["StreamCoord.Server"],
        ["StreamCoord.Testing"] = ["StreamCoord.Server"],
        ["StreamCoord.Testing.Xunit"] = ["StreamCoord.Testing"],
        ["StreamCoord.Server"] =
        [
            "StreamCoord.Console",
            "StreamCoord.Grains",
            "StreamCoord.Streaming",
            "StreamCoord.Gateway.Kafka",
            "StreamCoord.Gateway.ZooKeeper",
            "StreamCoord.Gateway.Http",
        ],
        ["SampleHosting"] = ["StreamCoord.Client"],
        ["Accounts"] = ["SampleHosting", "StreamCoord.EventSourcing"],
        ["ConfigPush"] = ["SampleHosting"],
        ["FencedLock"] = ["SampleHosting"],
        ["GrainCalls"] = ["SampleHosting"],
        ["MailQueue"] = ["SampleHosting"],
        ["LeaderAndWorkers"] = ["SampleHosting"],
        ["LogPipeline"] = ["SampleHosting", "StreamCoord.Processing"],
        ["PythonAndGrains"] = ["SampleHosting", "StreamCoord.Streaming"],
        ["SensorAlerts"] = ["SampleHosting", "StreamCoord.Processing"],
        ["SiloMonitor"] = ["SampleHosting"],
    };

    /// <summary>Projects that must not depend on the Orleans runtime, ASP.NET or a database.</summary>
    private static readonly string[] Pure =
    [
        "StreamCoord.Records",
        "StreamCoord.Log",
        "StreamCoord.Quorum",
        "StreamCoord.Replication",
        "StreamCoord.Coordination",
        "StreamCoord.Groups",
        "StreamCoord.Schemas",
        "StreamCoord.Security",
        "StreamCoord.Tables",
        "StreamCoord.Protocol.Kafka",
        "StreamCoord.Protocol.ZooKeeper",
    ];

    public static TheoryData<string> Projects => new(Repository.Files("src", ".csproj"));

    [Theory]
    [MemberData(nameof(Projects))]
    public void Project_ReferencesOnlyWhatTheTableAllows(string path)
    {
        string project = Path.GetFileNameWithoutExtension(path);
        Assert.True(Table.ContainsKey(project), $"{project} is not in the table of projects.");

        string[] references =
        [
            .. References(path, "ProjectReference").Select(reference => Path.GetFileNameWithoutExtension(reference.Replace('\\', '/'))),
        ];

        Assert.Empty(references.Except(Allowed(project)));
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void PureProject_ReferencesNoFramework(string path)
    {
        if (Pure.Contains(Path.GetFileNameWithoutExtension(path)))
        {
            Assert.Empty(References(path, "FrameworkReference"));
            Assert.DoesNotContain(References(path, "PackageReference"), package =>
                package.StartsWith("Microsoft.Orleans", StringComparison.Ordinal)
                || package.StartsWith("Microsoft.AspNetCore", StringComparison.Ordinal)
                || package is "Npgsql" or "Microsoft.Data.Sqlite"
            );
        }
    }

    [Fact]
    public void Solution_HasEveryProject()
    {
        string solution = Repository.Read("StreamCoord.sln").Replace('\\', '/');

        Assert.DoesNotContain(Repository.Files("src", ".csproj").Concat(Repository.Files("tests", ".csproj")), path =>
            !solution.Contains($"\"{path}\"", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void PackageVersions_AreDefinedInOnePlace() =>
        Assert.All(Repository.Files("src", ".csproj").Concat(Repository.Files("tests", ".csproj")), path =>
            Assert.DoesNotContain(Elements(path, "PackageReference"), package => package.Attribute("Version") is not null)
        );

    private static HashSet<string> Allowed(string project)
    {
        var allowed = new HashSet<string>();
        var open = new Queue<string>(Table[project]);
        while (open.TryDequeue(out string? next))
        {
            if (allowed.Add(next))
            {
                Array.ForEach(Table[next], open.Enqueue);
            }
        }
        return allowed;
    }

    private static IEnumerable<string> References(string path, string kind) =>
        Elements(path, kind).Select(element => element.Attribute("Include")!.Value);

    private static IEnumerable<XElement> Elements(string path, string kind) => XDocument.Parse(Repository.Read(path)).Descendants(kind);
}

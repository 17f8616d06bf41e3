using System.Text.RegularExpressions;

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>An unpacked binary distribution of Apache Kafka 4.2 or later. Immutable.</summary>
internal sealed partial class KafkaDistribution
{
    private const string Remedy = "Set KAFKA_HOME to a distribution of Kafka 4.2 or later";
    private static readonly Version Oldest = new(4, 2);

    private readonly string _home;

    private KafkaDistribution(string home) => _home = home;

    /// <summary>The class path of all its libraries.</summary>
    public string ClassPath => Path.Combine(_home, "libs", "*");

    /// <summary>The distribution in KAFKA_HOME. Skips the calling test if that is not set, because no script installs Kafka.</summary>
    public static KafkaDistribution Find()
    {
        string? home = Environment.GetEnvironmentVariable("KAFKA_HOME");
        Assert.SkipWhen(string.IsNullOrEmpty(home), $"{Remedy} to test with Apache Kafka.");
        return Open(Path.GetFullPath(home!));
    }

    /// <summary>Throws if the directory is not a distribution, or is too old.</summary>
    public static KafkaDistribution Open(string home) =>
        FindProblem(home) is { } problem
            ? throw new InvalidOperationException($"KAFKA_HOME is {home}, which {problem}. {Remedy}, or unset it to skip these tests.")
            : new KafkaDistribution(home);

    /// <summary>Returns the path of a library, such as connect-file. Skips the calling test if the distribution lacks it.</summary>
    public string Require(string library)
    {
        string? path = Directory.GetFiles(Path.Combine(_home, "libs"), $"{library}-?.*.jar").FirstOrDefault();
        Assert.SkipWhen(path is null, $"KAFKA_HOME has no libs/{library}-VERSION.jar.");
        return path!;
    }

    /// <summary>
    /// The arguments with which <c>env</c> runs a script of bin/. Of the user's variables, only PATH reaches it. The script replaces itself
    /// with Java, so the process id stays the same.
    /// </summary>
    /// <param name="directory">Takes the logs, and is on the class path.</param>
    /// <param name="script">The script's name without .sh.</param>
    /// <param name="arguments">The script's arguments.</param>
    public string[] Command(string directory, string script, params string[] arguments) =>
        [
            "-i",
            $"PATH={Environment.GetEnvironmentVariable("PATH")}",
            $"LOG_DIR={directory}",
            $"CLASSPATH={directory}",
            "KAFKA_HEAP_OPTS=-Xmx512m",
            "KAFKA_JVM_PERFORMANCE_OPTS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData",
            // If this is empty, the scripts start a JMX agent that listens on every address.
            "KAFKA_JMX_OPTS=-XX:-ManagementServer",
            Path.Combine(_home, "bin", $"{script}.sh"),
            .. arguments,
        ];

    private static string? FindProblem(string home)
    {
        if (!Directory.Exists(home))
        {
            return "is not a directory";
        }
        if (!File.Exists(Path.Combine(home, "bin", "kafka-run-class.sh")))
        {
            return "has no bin/kafka-run-class.sh";
        }
        string libraries = Path.Combine(home, "libs");
        string[] files = Directory.Exists(libraries) ? Directory.GetFiles(libraries) : [];
        if (files.Select(file => ClientsJar.Match(Path.GetFileName(file))).FirstOrDefault(match => match.Success) is not { } jar)
        {
            return "has no libs/kafka-clients-VERSION.jar, and so is not a binary distribution";
        }
        var version = Version.Parse(jar.Groups[1].Value);
        return version < Oldest ? $"has Kafka {version}" : null;
    }

    [GeneratedRegex(@"^kafka-clients-([0-9]+\.[0-9]+\.[0-9]+)(-SNAPSHOT)?\.jar$")]
    private static partial Regex ClientsJar { get; }
}

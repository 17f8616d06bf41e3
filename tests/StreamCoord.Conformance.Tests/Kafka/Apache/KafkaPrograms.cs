using StreamCoord.TestSupport;

[assembly: AssemblyFixture(typeof(StreamCoord.Conformance.Tests.Kafka.Apache.KafkaPrograms))]

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>
/// Runs Kafka's tools, and the program in witness/, which is compiled against Kafka's client on first use. Owns the directory of their
/// classes and logs. Thread-safe.
/// </summary>
public sealed class KafkaPrograms : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly Lazy<Task<string[]>> _compiled;

    public KafkaPrograms() => _compiled = new(CompileAsync);

    public void Dispose() => _directory.Dispose();

    /// <summary>Runs a scenario of witness/Main.java and returns what it printed.</summary>
    internal async Task<string[]> JavaAsync(string scenario, string servers, string topic, params string[] arguments)
    {
        await _compiled.Value;
        return await RunAsync([], "kafka-run-class", ["witness.Main", scenario, servers, topic, .. arguments]);
    }

    /// <summary>Runs a tool. Returns its lines, with each run of spaces and tabs reduced to one space.</summary>
    /// <param name="servers">The bootstrap servers.</param>
    /// <param name="command">The script's name without .sh and its arguments, separated by spaces.</param>
    /// <param name="input">The lines of its standard input.</param>
    internal async Task<string[]> ToolAsync(string servers, string command, params string[] input)
    {
        string[] words = command.Split(' ');
        string[] lines = await RunAsync(input, words[0], [.. words[1..], "--bootstrap-server", servers]);
        return [.. lines.Select(line => string.Join(' ', line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)))];
    }

    private Task<string[]> RunAsync(string[] input, string script, string[] arguments) =>
        ClientProgram.RunAsync(input, "env", KafkaDistribution.Find().Command(_directory.Path, script, arguments));

    private Task<string[]> CompileAsync()
    {
        string[] sources = Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "witness"), "*.java");
        string classPath = KafkaDistribution.Find().ClassPath;
        return ClientProgram.RunAsync([], "javac", ["-nowarn", "-proc:none", "-d", _directory.Path, "-cp", classPath, .. sources]);
    }
}

using StreamCoord.TestSupport;

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>Tests the check of KAFKA_HOME, with empty files in place of Kafka.</summary>
public sealed class KafkaDistributionTests : IDisposable
{
    private const string Script = "bin/kafka-run-class.sh";

    private readonly TemporaryDirectory _directory = new();

    private string Home => _directory.Combine("kafka");

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("is not a directory")]
    [InlineData("has no bin/kafka-run-class.sh", "libs/kafka-clients-4.2.0.jar")]
    [InlineData("has no libs/kafka-clients-VERSION.jar", Script)]
    [InlineData("has Kafka 4.1.2", Script, "libs/kafka-clients-4.1.2.jar")]
    public void AWrongDirectory_IsRefused_WithWhatWasFoundAndWhatToDo(string problem, params string[] files)
    {
        Create(files);

        string message = Assert.Throws<InvalidOperationException>(() => KafkaDistribution.Open(Home)).Message;

        Assert.StartsWith($"KAFKA_HOME is {Home}, which {problem}", message, StringComparison.Ordinal);
        Assert.Contains("Set KAFKA_HOME to a distribution of Kafka 4.2 or later", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("4.2.0")]
    [InlineData("4.10.1")]
    [InlineData("5.0.0-SNAPSHOT")]
    public void ALaterVersion_IsAccepted(string version)
    {
        Create(Script, $"libs/kafka-clients-{version}.jar");

        Assert.Equal($"{Home}/libs/*", KafkaDistribution.Open(Home).ClassPath);
    }

    private void Create(params string[] files)
    {
        foreach (string path in files.Select(file => Path.Combine(Home, file)))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, "");
        }
    }
}

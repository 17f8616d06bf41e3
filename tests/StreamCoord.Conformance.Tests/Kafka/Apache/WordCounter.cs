using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Confluent.Kafka;
using StreamCoord.TestSupport;

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>
/// Runs instances of the Kafka Streams application in CountWords.java, feeds it, and checks its counts. Its input topic has the name of the
/// application. Owns the instances' processes and state. Not thread-safe.
/// </summary>
internal sealed class WordCounter(string servers, string id) : IDisposable
{
    private const int Words = 20;

    private readonly KafkaDistribution _kafka = KafkaDistribution.Find();
    private readonly TemporaryDirectory _directory = new();
    private readonly Dictionary<string, Process> _instances = [];
    private readonly ConcurrentQueue<string> _log = new();
    private readonly IProducer<Null, string> _producer = new ProducerBuilder<Null, string>(
        new ProducerConfig
        {
            BootstrapServers = servers,
            EnableIdempotence = true,
            StickyPartitioningLingerMs = 0,
        }
    ).SetLogHandler((_, _) => { }).Build();

    private readonly Dictionary<string, int> _counts = [];
    private IConsumer<string, string>? _consumer;
    private int _sent;

    /// <summary>Starts an instance. One that had the same name before finds its state directory again.</summary>
    public void Start(string name, string protocol, params string[] settings)
    {
        string[] arguments =
        [
            Path.Combine(AppContext.BaseDirectory, "CountWords.java"),
            $"bootstrap.servers={servers}",
            $"application.id={id}",
            $"client.id={name}",
            $"group.protocol={protocol}",
            $"state.dir={_directory.Combine(name)}",
            .. settings,
        ];
        var start = new ProcessStartInfo("env", _kafka.Command(_directory.Path, "kafka-run-class", arguments))
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
        };
        Process process = _instances[name] = Process.Start(start)!;
        process.ErrorDataReceived += (_, line) => _log.Enqueue($"{name}: {line.Data}");
        process.BeginErrorReadLine();
    }

    /// <summary>Closes an instance, or kills it.</summary>
    public async Task EndAsync(string name, bool kills)
    {
        AssertRunning();
        using Process process = _instances[name];
        _instances.Remove(name);
        if (kills)
        {
            process.Kill();
        }
        process.StandardInput.Close();
        await process.WaitForExitAsync().WaitAsync(RealTime.Limit(seconds: 120));
    }

    public void Send(int count)
    {
        for (int end = _sent + count; _sent < end; _sent++)
        {
            _producer.Produce(id, new() { Value = $"word-{_sent % Words}" });
        }
    }

    /// <summary>
    /// Waits until everything that was sent is counted, or at least that many more records. Each word's committed counts must be 1, 2, 3
    /// and so on: a record that is counted twice or not at all breaks the sequence or its end.
    /// </summary>
    public Task AwaitCountsAsync(int more = int.MaxValue)
    {
        long wanted = Math.Min(_sent, (long)_counts.Values.Sum() + more);
        return Poll.UntilAsync(() => Read() >= wanted, limit: RealTime.Limit(seconds: 180));
    }

    /// <summary>Call after <see cref="AwaitCountsAsync"/>.</summary>
    public void AssertExact() =>
        Assert.Equal(Enumerable.Range(0, _sent).CountBy(index => $"word-{index % Words}").ToDictionary(), Read() > 0 ? _counts : []);

    public void Dispose()
    {
        foreach (Process process in _instances.Values)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', _log.TakeLast(200)));
        _consumer?.Dispose();
        _producer.Dispose();
        _directory.Dispose();
    }

    private void AssertRunning() => Assert.DoesNotContain(_instances, instance => instance.Value.HasExited);

    // The output topic has one partition.
    private int Read()
    {
        AssertRunning();
        if (_consumer is null)
        {
            var config = new ConsumerConfig
            {
                BootstrapServers = servers,
                GroupId = "unused",
                EnableAutoCommit = false,
            };
            _consumer = new ConsumerBuilder<string, string>(config).SetLogHandler((_, _) => { }).Build();
            _consumer.Assign(new Confluent.Kafka.TopicPartitionOffset($"{id}-out", 0, Confluent.Kafka.Offset.Beginning));
        }
        while (_consumer.Consume(TimeSpan.Zero) is { Message: var record })
        {
            _counts[record.Key] = _counts.GetValueOrDefault(record.Key) + 1;
            Assert.Equal((record.Key, _counts[record.Key]), (record.Key, int.Parse(record.Value, CultureInfo.InvariantCulture)));
        }
        return _counts.Values.Sum();
    }
}

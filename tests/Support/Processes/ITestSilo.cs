namespace StreamCoord.TestSupport.Processes;

/// <summary>A running silo as its clients see it, in a process of its own or in the test's.</summary>
public interface ITestSilo : IAsyncDisposable
{
    /// <summary>A client for the HTTP listener.</summary>
    HttpClient Http { get; }

    /// <summary>The Kafka listener, as host:port.</summary>
    string Kafka { get; }

    /// <summary>The Orleans gateway, as address:port.</summary>
    string Gateway { get; }

    /// <summary>The ZooKeeper listener, as host:port.</summary>
    string ZooKeeper { get; }

    /// <summary>The log so far.</summary>
    string Output { get; }
}

/// <summary>What every <see cref="ITestSilo"/> can do.</summary>
public static class TestSiloExtensions
{
    private static readonly TimeSpan OutputLimit = RealTime.Limit(seconds: 30);

    /// <summary>Waits until the log contains a text. A log line can arrive after the response that it belongs to.</summary>
    public static Task WaitForOutputAsync(this ITestSilo silo, string text) =>
        Poll.UntilAsync(
            () => silo.Output.Contains(text, StringComparison.Ordinal),
            $"the silo logs '{text}'",
            pauseMsMax: 20,
            OutputLimit,
            () => silo.Output
        );
}

using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests.Running;

/// <summary>What the silos of a cluster have logged and done since this object was created.</summary>
internal sealed class LogWatch(TestCluster cluster)
{
    private readonly Dictionary<ClusterNode, (int Length, int Exits, int Restarts)> _before = cluster.Nodes.ToDictionary(
        node => node,
        node => (node.Output.Length, node.UnwantedExits, node.OwnRestarts)
    );

    public TestCluster Cluster => cluster;

    public string Text => string.Concat(cluster.Nodes.Select(TextOf));

    public string TextOf(ClusterNode node) => node.Output[_before.GetValueOrDefault(node).Length..];

    public (int Exits, int Restarts) ExitsAndRestartsOf(ClusterNode node) =>
        (node.UnwantedExits - _before[node].Exits, node.OwnRestarts - _before[node].Restarts);

    /// <summary>Waits until any silo has logged the text.</summary>
    public Task AwaitAsync(string text) => AwaitAsync(() => Text, text);

    public Task AwaitAsync(ClusterNode node, string text) => AwaitAsync(() => TextOf(node), text);

    /// <summary>Asserts that Orleans has logged no stack trace, apart from the Debug entries that tests turn on.</summary>
    public void AssertQuiet() =>
        Assert.DoesNotContain(Text.Split('\n'), line =>
            line.Contains(": Orleans.", StringComparison.Ordinal)
            && line.Contains("   at ", StringComparison.Ordinal)
            && !line.Contains(" dbug: ", StringComparison.Ordinal)
        );

    private static Task AwaitAsync(Func<string> read, string text) =>
        Poll.UntilAsync(
            () => read().Contains(text, StringComparison.Ordinal),
            $"'{text}' is logged",
            pauseMsMax: 100,
            TestCluster.WholeLimit
        );
}

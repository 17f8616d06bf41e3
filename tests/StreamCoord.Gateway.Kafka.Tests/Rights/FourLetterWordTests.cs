using System.Text;
using StreamCoord.Gateway.ZooKeeper.Tests.Client;

namespace StreamCoord.Gateway.Kafka.Tests.Rights;

/// <summary>Four-letter words are unauthenticated, so with access control enabled their output does not identify other clients.</summary>
[RunsIn(TestTier.Gate)]
public sealed class FourLetterWordTests(SecureSiloFixture fixture)
{
    [Theory]
    [InlineData("stat")]
    [InlineData("cons")]
    public async Task Answers_NameNoAddressesAndSessions(string word)
    {
        await using ZooKeeperClient other = await new ZooKeeperOperations(fixture).ConnectAsync(null);
        await using ZooKeeperClient client = await ZooKeeperClient.DialAsync(fixture.Silo.ZooKeeper);

        await client.SendBytesAsync(Encoding.ASCII.GetBytes(word));
        string answer = await client.ReadTextAsync();

        Assert.Contains("hidden[1](queued=", answer, StringComparison.Ordinal);
        Assert.DoesNotContain("127.0.0.1", answer, StringComparison.Ordinal);
        Assert.DoesNotContain(other.Session.Session.ToString(), answer, StringComparison.Ordinal);
    }
}

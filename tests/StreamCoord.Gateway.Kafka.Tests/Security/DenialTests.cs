using System.Text;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;

namespace StreamCoord.Gateway.Kafka.Tests.Security;

/// <summary>Has its own silo, because other tests can use up the denials that a silo records in a minute.</summary>
[RunsIn(TestTier.Gate)]
public sealed class DenialTests(SecureSiloFixture fixture) : IClassFixture<SecureSiloFixture>
{
    [Fact]
    public async Task ABatchedLookupOfCoordinators_RecordsOnlyTheKeysThatItNames()
    {
        string name = fixture.NewName();
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        await using KafkaClient client = await fixture.ConnectAsync();
        Assert.Equal(ErrorCode.None, await client.TryLogInAsync(await admin.CreateTokenAsync(name), "SCRAM-SHA-256"));

        await client.AskAsync<FindCoordinatorRequest, FindCoordinatorResponse>(new() { CoordinatorKeys = [name] }, 4);

        string denials = await Poll.ForAsync(() => ReadDecisionsAsync(name), text => text.Contains($"Describe Group {name}"));
        Assert.DoesNotContain("Describe Group ,", denials);
    }

    private async Task<string> ReadDecisionsAsync(string user)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"/v1/decisions?filter={user}");
        request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes("admin:admin-secret")));
        using HttpResponseMessage response = await fixture.Silo.Http.SendAsync(request, TestContext.Current.CancellationToken);
        return await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
    }
}

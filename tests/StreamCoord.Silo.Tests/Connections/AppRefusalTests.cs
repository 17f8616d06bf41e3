using Microsoft.Extensions.Hosting;
using StreamCoord.Client;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Silo.Tests.Connections;

[RunsIn(TestTier.Gate)]
public sealed class AppRefusalTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task AnApp_IsToldItsMissingPermission_AndThatItsUserWasDeleted()
    {
        using var silos = new SecureSilos();
        await using ITestSilo silo = await silos.StartAsync(
            "data",
            "--StreamCoord:Orleans:Security=Ssl",
            "--StreamCoord:Authorization:Enabled=true",
            "--StreamCoord:Authorization:AllowIfNoAcl=false",
            "--StreamCoord:Authorization:SuperUsers=User:ANONYMOUS"
        );
        (await silo.Http.PutAsJsonAsync("/v1/users/bob", new { password = "secret" }, Stop)).EnsureSuccessStatusCode();
        using IHost app = await silos.ConnectAsync(silo, security => (security.User, security.Password) = ("bob", "secret"));
        StreamCoordClient client = SecureSilos.ClientOf(app);

        Assert.StartsWith("A producer needs Write on topic 'orders'.", (await ProduceAsync()).Message);
        Assert.Contains(
            "User:bob the operation Delete on topic 'orders'",
            (await Assert.ThrowsAsync<StreamCoordException>(() => client.Topics.DeleteAsync("orders", Stop))).Message
        );
        Assert.Contains(
            "User:bob the operation Delete on topic 'orders'",
            (
                await Assert.ThrowsAsync<StreamCoordException>(() => client.Topics.DeleteRecordsAsync(new("orders", 0), Offset.None, Stop))
            ).Message
        );

        (await silo.Http.DeleteAsync("/v1/users/bob", Stop)).EnsureSuccessStatusCode();
        StreamCoordException refusal = await Poll.ForAsync(ProduceAsync, each => each.Code == ErrorCode.SaslAuthenticationFailed);
        Assert.StartsWith("The user 'bob' was deleted.", refusal.Message);
        await app.StopAsync(Stop);

        Task<StreamCoordException> ProduceAsync() =>
            Assert.ThrowsAsync<StreamCoordException>(() => client.Topic<int, string>("orders").ProduceAsync(1, "a", Stop).AsTask());
    }
}

using System.Text.Json;
using StreamCoord.TestSupport;

namespace StreamCoord.Silo.Tests.Http;

public sealed class LockRouteTests(ApiSilo api) : IClassFixture<ApiSilo>
{
    private readonly string _path = $"n{Guid.NewGuid():N}/lock";

    [Fact]
    public async Task Contenders_HoldItOneAtATime_WithRisingTokens()
    {
        (int holders, long lastToken) = (0, 0);

        await Task.WhenAll(Enumerable.Range(0, 5).Select(ContendAsync));

        Assert.Equal(0, await CountAsync());

        async Task ContendAsync(int contender)
        {
            Session session = await OpenAsync();
            for (int turn = 0; turn < 5; turn++)
            {
                // A client's retry can overlap its first request, which may be giving up.
                Reply[] replies = await Task.WhenAll(AcquireAsync(session, waitMs: contender), AcquireAsync(session, waitMs: 30_000));
                long token = TokenOf(replies[1]);
                Assert.Equal(1, Interlocked.Increment(ref holders));
                Assert.InRange(token, lastToken + 1, long.MaxValue);
                Assert.Equal(token, lastToken = TokenOf(await AcquireAsync(session)));
                Interlocked.Decrement(ref holders);
                await ReleaseAsync(session, token);
            }
        }
    }

    [Fact]
    public async Task AWaiter_LeavesTheQueueInTime_OrGetsTheLockOfAnEndedSession()
    {
        (Session holder, Session waiter) = (await OpenAsync(), await OpenAsync());
        long first = TokenOf(await AcquireAsync(holder));

        Assert.Equal((409, 1), ((await AcquireAsync(waiter, waitMs: 20)).Status, await CountAsync()));
        await ReleaseAsync(waiter, first);
        Task<Reply> waiting = AcquireAsync(waiter, waitMs: 30_000);
        await Poll.UntilAsync(async () => await CountAsync() == 2);
        await api.CallAsync($"DELETE /v1/sessions/{holder.Id}", null, holder.Password);

        Assert.InRange(TokenOf(await waiting), first + 1, long.MaxValue);
        Assert.Equal(410, (await AcquireAsync(holder)).Status);
    }

    [Fact]
    public async Task ALateRelease_LeavesTheSessionsNextHold()
    {
        (Session holder, Session other) = (await OpenAsync(), await OpenAsync());
        long first = TokenOf(await AcquireAsync(holder));
        await ReleaseAsync(holder, first);
        TokenOf(await AcquireAsync(holder));

        await ReleaseAsync(holder, first);

        Assert.Equal(400, (await api.SendAsync($"DELETE /v1/locks/{_path}?session={holder.Id}", null, holder.Password)).Status);
        Assert.Equal(409, (await AcquireAsync(other)).Status);
    }

    [Fact]
    public async Task ACallerThatCouldNotLeaveTheQueue_DoesNotEnterIt()
    {
        await api.CallAsync($"POST /v1/znodes/{_path.Split('/')[0]}");
        await api.CallAsync($"POST /v1/znodes/{_path}?acl=world:anyone:crw");

        Assert.Equal((403, 0), ((await AcquireAsync(await OpenAsync())).Status, await CountAsync()));
    }

    [Theory]
    [InlineData("__lock__")]
    [InlineData("__rlock__")]
    public async Task AHolderOfAnotherClient_Counts(string kind)
    {
        (Session other, Session own) = (await OpenAsync(), await OpenAsync());
        await api.CallAsync($"POST /v1/znodes/{_path.Split('/')[0]}");
        await api.CallAsync($"POST /v1/znodes/{_path}");
        await api.CallAsync(
            $"POST /v1/znodes/{_path}/{Guid.NewGuid():N}{kind}?mode=ephemeral_sequential&session={other.Id}",
            null,
            other.Password
        );

        Assert.Equal(409, (await AcquireAsync(own)).Status);
    }

    private static long TokenOf(Reply reply)
    {
        Assert.True(reply.Status == 200, reply.Text);
        return reply.Json.GetProperty("fencing_token").GetInt64();
    }

    private async Task<Session> OpenAsync()
    {
        JsonElement opened = await api.CallAsync("POST /v1/sessions");
        return new Session($"{opened.GetProperty("id")}", $"{opened.GetProperty("password")}");
    }

    private Task<Reply> AcquireAsync(Session session, int waitMs = 0) =>
        api.SendAsync($"POST /v1/locks/{_path}?session={session.Id}&wait_ms={waitMs}", null, session.Password);

    private Task<JsonElement> ReleaseAsync(Session session, long token) =>
        api.CallAsync($"DELETE /v1/locks/{_path}?session={session.Id}&fencing_token={token}", null, session.Password);

    private async Task<int> CountAsync() =>
        (await api.CallAsync($"GET /v1/znodes/{_path}?view=children")).GetProperty("children").GetArrayLength();

    private sealed record Session(string Id, string Password);
}

namespace StreamCoord.Security.Tests;

public sealed class DelegationRulesTests
{
    private const long Now = 1_000_000;

    private static readonly DelegationRules Rules = new(
        new DelegationOptions
        {
            RenewPeriodMs = 100,
            LifetimeMsMax = 250,
            CountMax = 3,
            CountMaxPerUser = 2,
        }
    );

    private static readonly DelegationToken Token = Create(Caller("alice"), new(null, [Principal.User("bob")], 0)).Token!;

    [Theory]
    [InlineData(-1, 100, 250)]
    [InlineData(40, 40, 40)]
    [InlineData(long.MaxValue, 100, 250)]
    public void ANewToken_IsLimitedByBothPeriods(long requestedMs, long expiresInMs, long renewableForMs)
    {
        DelegationToken token = Create(Caller("alice"), new(null, [], requestedMs)).Token!;

        Assert.Equal((Now + expiresInMs, Now + renewableForMs), (token.ExpiresAtMs, token.RenewableUntilMs));
        Assert.True(token.Credentials.Sha512!.Verify(Convert.ToBase64String(token.Secret.Span)));
        Assert.Equal(token.Id, $"{token}");
    }

    [Fact]
    public void Renewals_EndWithTheLifetime_AndCannotReviveAToken()
    {
        DelegationToken renewed = Rules.Renew(Caller("bob"), Token, long.MaxValue, Now + 99).Token!;

        Assert.Equal(Now + 199, renewed.ExpiresAtMs);
        Assert.Equal(Now + 250, Rules.Renew(Caller("bob"), renewed, -1, Now + 198).Token!.ExpiresAtMs);
        Assert.Equal(Now + 250, DelegationRules.SetExpiry(Caller("alice"), Token, long.MaxValue, Now).Token!.ExpiresAtMs);
        Assert.Equal(ErrorCode.DelegationTokenExpired, Rules.Renew(Caller("bob"), Token, -1, Now + 100).Outcome.Error);
        Assert.Equal(ErrorCode.None, DelegationRules.Revoke(Caller("bob"), Token, Now + 100).Outcome.Error);
    }

    [Fact]
    public void AnAdministrator_SeesAndRevokesAToken_ButCannotRenewIt()
    {
        DelegationCaller administrator = Caller("carol") with { IsAdministrator = true };

        Assert.False(DelegationRules.MaySee(Caller("carol"), Token));
        Assert.True(DelegationRules.MaySee(administrator, Token));
        Assert.Equal(ErrorCode.DelegationTokenOwnerMismatch, DelegationRules.Revoke(Caller("carol"), Token, Now).Outcome.Error);
        Assert.Equal(ErrorCode.None, DelegationRules.Revoke(administrator, Token, Now).Outcome.Error);
        Assert.Equal(ErrorCode.DelegationTokenOwnerMismatch, Rules.Renew(administrator, Token, -1, Now).Outcome.Error);
    }

    [Fact]
    public void TheRolesOfAnAccessToken_GoOnlyIntoTheUsersOwnToken()
    {
        var caller = new DelegationCaller(Principal.User("alice"), (_, _, _) => true) { ClaimedRoles = new HashSet<string> { "Role:a" } };

        Assert.Equal(["Role:a"], Create(caller, new(null, [], 0)).Token!.ClaimedRoles!);
        Assert.Null(Create(caller, new(Principal.User("bob"), [], 0)).Token!.ClaimedRoles);
    }

    [Fact]
    public void TheNumberAndTheSizeOfTokens_AreLimited()
    {
        Assert.Null(Rules.CheckRoom("bob", [Token, Token]));
        Assert.Contains("CountMaxPerUser", Rules.CheckRoom("alice", [Token, Token])!.Outcome.Message, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.PolicyViolation, Rules.CheckRoom("bob", [Token, Token, Token])!.Outcome.Error);
        Assert.Equal(ErrorCode.InvalidRequest, Refusal([.. Enumerable.Repeat(Principal.User("bob"), 101)]));
        Assert.Equal(ErrorCode.InvalidRequest, Refusal([Principal.User(new string('x', 20_000))]));
        Assert.Equal(ErrorCode.InvalidPrincipalType, Refusal([new Principal("Role", "operator")]));
        Assert.Equal(
            ErrorCode.DelegationTokenAuthDisabled,
            new DelegationRules(new DelegationOptions { CountMax = 0 }).CheckCaller(Caller("alice"))!.Outcome.Error
        );

        static ErrorCode Refusal(Principal[] renewers) => Create(Caller("alice"), new(null, renewers, 0)).Outcome.Error;
    }

    [Theory]
    [InlineData(AclOperation.CreateTokens, AclResourceType.User)]
    [InlineData(AclOperation.DescribeTokens, AclResourceType.User)]
    [InlineData(AclOperation.Describe, AclResourceType.DelegationToken)]
    public void AllowIfNoAcl_DoesNotOpenTheTokensOfOthers(AclOperation operation, AclResourceType type)
    {
        var options = new AuthorizationOptions { Enabled = true, AllowIfNoAcl = true };

        Assert.False(Authorizer.Allows(AclSet.Empty, options, "User:alice", "127.0.0.1", operation, type, "User:admin"));
    }

    private static DelegationCaller Caller(string user) => new(Principal.User(user), (_, _, _) => false);

    private static DelegationReply Create(DelegationCaller caller, DelegationRequest request) =>
        Rules.Create(caller, request, new byte[DelegationToken.SecretBytes], Now);
}

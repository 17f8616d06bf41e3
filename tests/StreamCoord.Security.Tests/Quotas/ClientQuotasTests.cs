using Microsoft.Extensions.Time.Testing;
using StreamCoord.TestSupport.Security;

namespace StreamCoord.Security.Tests.Quotas;

public sealed class ClientQuotasTests
{
    [Fact]
    public void ARolesQuota_IsShared_AndComesAfterTheUsersOwn_AndBeforeTheDefault()
    {
        const QuotaKind Kind = QuotaKind.ProducerByteRate;
        Dictionary<string, double> rates = new()
        {
            ["Role:shop"] = 10,
            ["Role:wide"] = 1_000,
            ["own"] = 20,
            [QuotaEntity.Default] = 1,
        };
        IReadOnlySet<string> shop = new HashSet<string> { "Role:shop" };
        var acls = new AclSet([])
        {
            Roles = new Dictionary<string, IReadOnlySet<string>>
            {
                ["User:alice"] = new HashSet<string> { "Role:wide", "Role:shop", "Role:unlimited" },
                ["User:own"] = shop,
            },
        };
        var table = new QuotaTable(
            rates.ToDictionary(
                rate => new QuotaEntity(rate.Key, null),
                IReadOnlyDictionary<QuotaKind, double> (rate) => new Dictionary<QuotaKind, double> { [Kind] = rate.Value }
            )
        );
        var store = new MemoryStore { Current = SecuritySnapshot.Empty with { Acls = acls, Quotas = table } };
        var quotas = new ClientQuotas(store, new FakeTimeProvider());

        Assert.Equal(TimeSpan.Zero, quotas.Record(Kind, "alice", "a", 100));
        Assert.Equal(TimeSpan.FromSeconds(10), quotas.Record(Kind, "with-token", "b", 100, claimed: shop));
        Assert.Equal(TimeSpan.Zero, quotas.Record(Kind, "own", "c", 200));
        Assert.Equal(TimeSpan.FromSeconds(90), quotas.Record(Kind, "nobody", "d", 100));
    }

    [Fact]
    public void TheClientThatTriggersASweep_KeepsItsUsage()
    {
        Dictionary<QuotaEntity, IReadOnlyDictionary<QuotaKind, double>> limits = new()
        {
            [new QuotaEntity(null, QuotaEntity.Default)] = new Dictionary<QuotaKind, double> { [QuotaKind.ProducerByteRate] = 1 },
        };
        var store = new MemoryStore { Current = SecuritySnapshot.Empty with { Quotas = new QuotaTable(limits) } };
        var quotas = new ClientQuotas(store, new FakeTimeProvider());

        for (int client = 0; client < 10_010; client++)
        {
            quotas.Record(QuotaKind.ProducerByteRate, "u", $"c{client}", 100);
            Assert.Equal(TimeSpan.FromSeconds(90), quotas.Record(QuotaKind.ProducerByteRate, "u", $"c{client}", 0));
        }
    }
}

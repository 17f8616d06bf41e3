using Microsoft.Extensions.Time.Testing;
using StreamCoord.TestSupport.Security;

namespace StreamCoord.Security.Tests.Quotas;

public sealed class ClientQuotasTests
{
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

using StreamCoord.Configuration;

namespace StreamCoord.Abstractions.Tests;

public sealed class UnitsTests
{
    [Theory]
    [InlineData("retention.ms", "30d", "2592000000")]
    [InlineData("retention.ms", "90m", "5400000")]
    [InlineData("Groups:SessionTimeoutMsMax", "1m", "60000")]
    [InlineData("max_retention_ms", "2h", "7200000")]
    [InlineData("segment.bytes", "1GiB", "1073741824")]
    [InlineData("ZNodes:DataBytesMax", "1500kB", "1500000")]
    [InlineData("producer_byte_rate", "1MB", "1000000")]
    [InlineData("leader.replication.throttled.rate", "5MB", "5000000")]
    [InlineData("retention.ms", "-1", "-1")]
    [InlineData("retention.ms", "1001", "1001")]
    [InlineData("retention.ms", "9223372036854775807", "9223372036854775807")]
    public void ASettingsName_SaysWhatItsUnitMeans(string name, string typed, string number) =>
        Assert.Equal((number, typed), (Units.Expand(name, typed), Units.Shorten(name, number)));

    [Theory]
    [InlineData("retention.ms", "1MB")]
    [InlineData("retention.bytes", "30d")]
    [InlineData("retention.bytes", "1.5")]
    [InlineData("log.retention.hours", "30d")]
    [InlineData("flush.messages", "1m")]
    [InlineData("Kafka:SaslMechanisms", "1m")]
    public void AnyOtherValue_IsLeftToTheSettingsCheck(string name, string typed) => Assert.Equal(typed, Units.Expand(name, typed));
}

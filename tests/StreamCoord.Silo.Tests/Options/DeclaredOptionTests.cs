using System.Reflection;
using Microsoft.Extensions.Configuration;
using StreamCoord.Configuration;
using StreamCoord.Grains.Balancing;
using StreamCoord.Groups;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Tests.Options;

public sealed class DeclaredOptionTests
{
    [Fact]
    public void EveryDeclaredOption_IsRead_UnderAKeyOfItsOwn()
    {
        Assembly server = typeof(SiloOptionsSet).Assembly;
        IEnumerable<string> declared =
            from name in server
                .GetReferencedAssemblies()
                .Concat(typeof(BalanceOptions).Assembly.GetReferencedAssemblies())
                .Append(server.GetName())
                .DistinctBy(each => each.Name)
            where name.Name!.StartsWith("StreamCoord.", StringComparison.Ordinal)
            from type in Assembly.Load(name).GetTypes()
            from property in type.GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            from option in property.GetCustomAttributes<OptionAttribute>()
            select option.Key;

        Assert.Equal(
            declared.Order(),
            SiloOptionsSet.Describe().Where(setting => setting.Property is not null).Select(setting => setting.Key).Order()
        );
    }

    [Fact]
    public void EveryDefault_CanBeConfigured() =>
        Assert.All(SiloOptionsSet.Describe().Where(setting => setting.Property is not null), setting =>
            Read(setting.Key, setting.Default).CheckRanges()
        );

    [Theory]
    [InlineData("Tables:SnapshotsKept", "0", "'0': expected a whole number from 1 to 10000")]
    [InlineData("Tables:DeleteDelayMs", "2147483648", "'2147483648': expected a whole number from 100 to 2147483647")]
    [InlineData("Figures:History", "", "'': expected true or false")]
    [InlineData("Kafka:ReplicaSelector", "1", "'1': expected None, RackAware")]
    [InlineData("Schemas:Topic", "a b", "'a b': expected a valid name of a topic that is not internal")]
    [InlineData("StreamsGroups:StandbyReplicas", "3", "'3': expected a whole number from 0 to 2")]
    [InlineData("Groups:SessionTimeoutMsMin", "1800001", "'1800001': it must not exceed Groups:SessionTimeoutMsMax, which is 1800000")]
    [InlineData(
        "Shares:DeliveryLimit",
        "11",
        "'11': expected a number from Shares:DeliveryLimitMin, which is 2, to Shares:DeliveryLimitMax, which is 10"
    )]
    [InlineData("Log:ReserveBytes", "1", "1; expected -1 (automatic), 0 (off) or a number from 1048576 to 17179869184")]
    [InlineData("Http:StreamsMax", "0", "0: expected a number from 1 to 1000000")]
    public void AWrongValue_IsRefused(string key, string value, string message) =>
        Assert.Equal(
            $"StreamCoord:{key} is {message}.",
            Assert.Throws<StartRefusedException>(() => Read(key, value).CheckRanges()).Message
        );

    [Theory]
    [InlineData("auto", null)]
    [InlineData("", null)]
    [InlineData("off", "Off")]
    public void AnOptionalChoice_IsNullForAuto(string value, string? mode) =>
        Assert.Equal(mode, Read("Balance:Mode", value).Features.OfType<BalanceOptions>().Single().Mode?.ToString());

    [Fact]
    public void ALowerLimit_CapsTheDefault() =>
        Assert.Equal(7, Read("Shares:RetainedBytesMax", "7").Features.OfType<GroupOptions>().Single().Shares.RetainedBytes);

    private static SiloOptionsSet Read(string key, string value) =>
        SiloOptionsSet.Read(new ConfigurationBuilder().AddInMemoryCollection([new($"StreamCoord:{key}", value)]).Build());
}

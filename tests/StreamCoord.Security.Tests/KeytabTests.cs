using System.Text;
using StreamCoord.Mirrors;

namespace StreamCoord.Security.Tests;

/// <summary>Tests made-up keytabs. The conformance tests have those of MIT's tools.</summary>
public sealed class KeytabTests
{
    [Theory]
    [InlineData("hbase/node1", "hbase/node1@CORP")]
    [InlineData("alice@OTHER", "alice@OTHER")]
    [InlineData("alice", "several principals")]
    [InlineData(null, "several principals")]
    [InlineData("hbase", "no keys of that principal. Name one of these: alice@CORP, alice@OTHER, hbase/node1@CORP.")]
    public void APrincipal_IsChosenIfItIsTheOnlyMatch(string? name, string expected)
    {
        Keytab keytab = Parse([5, 2, .. Entry("CORP", "alice"), .. Entry("OTHER", "alice"), .. Entry("CORP", "hbase", "node1")]);

        Assert.Contains(expected, Record.Exception(() => keytab.Choose(name))?.Message ?? keytab.Choose(name), StringComparison.Ordinal);
    }

    [Fact]
    public void DeletedEntries_AndFurtherKeys_AddNoPrincipal() =>
        Assert.Equal(
            @"a\@b@CORP",
            Parse([5, 2, 255, 255, 255, 254, 9, 9, .. Entry("CORP", "a@b"), .. Entry("CORP", "a@b"), 0, 0, 0, 0, 9]).Choose(null)
        );

    [Fact]
    public void EveryTruncation_IsRefused()
    {
        byte[] whole = [5, 2, .. Entry("CORP", "alice")];

        Assert.All(Enumerable.Range(0, whole.Length), length => Assert.Throws<FormatException>(() => Parse(whole[..length])));
    }

    [Fact]
    public void OtherContent_IsRefused()
    {
        Assert.Throws<FormatException>(() => Keytab.Parse("FILE:silo.keytab"));
        Assert.Throws<FormatException>(() => Parse([5, 2, 128, 0, 0, 0]));
        Assert.Throws<FormatException>(() => Parse([5, 2, .. Entry("CORP", "a\0b")]));
        Assert.Throws<FormatException>(() => Parse([5, 2, .. Entry("CORP")]));
        Assert.Throws<FormatException>(() => Parse([5, 2, .. Entry("CORP", "alice"), .. new byte[MirrorKerberos.KeytabBytesMax]]));
    }

    private static Keytab Parse(byte[] content) => Keytab.Parse(Convert.ToBase64String(content));

    private static byte[] Entry(string realm, params string[] components)
    {
        byte[] entry = [0, (byte)components.Length, .. components.Prepend(realm).SelectMany(Counted), .. new byte[11], .. Counted("key")];
        return [0, 0, 0, (byte)entry.Length, .. entry];

        static byte[] Counted(string text) => [0, (byte)text.Length, .. Encoding.ASCII.GetBytes(text)];
    }
}

using System.Security.Cryptography.X509Certificates;

namespace StreamCoord.Security.Tests;

public sealed class DistinguishedNameTests
{
    /// <summary>The names are those of Java's X500Principal. Java 17 garbles the last two, so that different names become one.</summary>
    [Theory]
    [InlineData("30143112301006092a864886f70d0109011603614062", @"1.2.840.113549.1.9.1=#1603614062")]
    [InlineData("3019310a300806035504030c0161310b3009060355040513023132", @"2.5.4.5=#13023132,CN=a")]
    [InlineData("301631143008060355040b0c01613008060355040b0c0162", @"OU=a+OU=b")]
    [InlineData("3010310e300c06035504030c05613d622363", @"CN=a\=b\#c")]
    [InlineData("30153113301106035504030c0a2020612c20622b5c2020", @"CN=\ \ a\, b\+\\\ \ ")]
    [InlineData("3011310f300d06035504030c06234ac3b67267", @"CN=\#Jörg")]
    [InlineData("300f310d300b06035504031e04004a00f6", "CN=Jö")]
    [InlineData("300d310b3009060355040314024af6", "CN=Jö")]
    public void ASubject_IsSpeltAsInJava_AndKeepsTheRightsOfItsFormerSpelling(string encoded, string expected)
    {
        var subject = new X500DistinguishedName(Convert.FromHexString(encoded));
        (string user, string former) = ($"User:{expected}", $"User:{DistinguishedNames.WriteFormer(subject)}");
        var closed = new AuthorizationOptions { AllowIfNoAcl = false };

        Assert.Equal(expected, DistinguishedNames.Write(subject));
        Assert.Equal(user, DistinguishedNames.Respell(user));
        Assert.True(Allows(With(AclEffect.Allow), closed));
        Assert.False(Allows(With(AclEffect.Deny, new AclRule("User:*", "*", AclOperation.Read, AclEffect.Allow)), closed));
        Assert.True(
            Allows(
                new([]) { Roles = new Dictionary<string, IReadOnlySet<string>> { [former] = new HashSet<string> { "Role:reader" } } },
                closed
            )
        );
        Assert.True(
            Allows(
                AclSet.Empty,
                new()
                {
                    AllowIfNoAcl = false,
                    SuperUsers = new HashSet<string> { former },
                }
            )
        );

        bool Allows(AclSet acls, AuthorizationOptions options) =>
            Authorizer.Allows(acls, options, user, "::1", AclOperation.Read, AclResourceType.Topic, "orders");

        AclSet With(AclEffect effect, params AclRule[] others) =>
            new([
                new(
                    new(AclResourceType.Topic, "orders", AclPatternType.Literal),
                    [.. new[] { former, "User:a", "User:b" }.Select(name => new AclRule(name, "*", AclOperation.Read, effect)), .. others]
                ),
            ]);
    }

    [Fact]
    public void NameRules_TakeJavasQuotations_AndNeedNoSeparators()
    {
        var rules = KerberosNameRules.Parse(@"RULE:[1:$1@$0](.*@\QA.B\E)s/@\QA.B\E$//RULE:[2:$2]DEFAULT");
        string[] names = ["x@A.B", "x@AxB", "x/y@C", "z@D"];

        Assert.Equal(["x", null, "y", "z"], names.Select(name => rules.Map(KerberosName.TryParse(name)!, "D")));
        Assert.Null(PrincipalMapping.TryParse(@"RULE:CN=(.*)\Q.corp\E/$1/", out PrincipalMapping mapping));
        Assert.Equal(("a", null), (mapping.Map("CN=a.corp"), mapping.Map("CN=a-corp")));
    }
}

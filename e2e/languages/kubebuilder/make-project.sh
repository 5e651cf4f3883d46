#!/bin/sh
# Scaffolds a project with the real kubebuilder, as a user would: an API in two versions, and all three kinds of
# webhooks. Then fills in the scaffold's TODOs. Run it in an empty folder: make-project.sh KUBEBUILDER
set -eu
here=$(dirname "$0")
kubebuilder=$1

"$kubebuilder" init --domain example.com --repo example.com/shop --skip-go-version-check
"$kubebuilder" create api --group shop --version v1 --kind Book --resource --controller --make=false
"$kubebuilder" create api --group shop --version v2 --kind Book --resource --controller=false --make=false
"$kubebuilder" create webhook --group shop --version v1 --kind Book \
  --defaulting --programmatic-validation --conversion --spoke v2 --make=false

webhook=internal/webhook/v1/book_webhook.go
sed -i \
  -e 's|// TODO(user): fill in your defaulting logic.|if obj.Spec.Foo == nil { obj.Spec.Foo = new("default") }|' \
  -e 's|// TODO(user): fill in your validation logic upon object creation.|if *obj.Spec.Foo == "bad" { return nil, errors.New("foo is bad") }|' \
  -e 's|^	"context"$|	"context"\n	"errors"|' "$webhook"
sed -i \
  -e 's|^	// dst.Spec.Size = src.Spec.Replicas|	dst.Spec.Foo = src.Spec.Foo|' \
  -e 's|^	// dst.Spec.Replicas = src.Spec.Size|	dst.Spec.Foo = src.Spec.Foo|' api/v2/book_conversion.go
sed -i 's|^type Book struct|// +kubebuilder:storageversion\ntype Book struct|' api/v1/book_types.go
cp "$here/books_test.go.txt" internal/webhook/v1/books_test.go
make manifests generate
